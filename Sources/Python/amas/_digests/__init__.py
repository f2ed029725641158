"""Computes the digests of a call's function and arguments. They are a stored format."""

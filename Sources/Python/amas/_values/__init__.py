"""Converts values and exceptions to JSON and back."""

"""Stateful stand-ins for the platforms, written from the vendors' documentation."""

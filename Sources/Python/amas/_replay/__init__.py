"""Tracks where in an agent a call is made, and decides which stored checkpoint belongs to it."""

"""Sends what an agent emits and logs, and keeps a replay from repeating or losing items."""

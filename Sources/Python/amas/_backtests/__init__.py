"""Runs an agent against the record of a finished task, without any effect."""

"""Runs, stores and replays the checkpoints of one attempt."""

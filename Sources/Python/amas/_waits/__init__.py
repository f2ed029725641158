"""Waits for messages, children, time and approvals."""

"""Runs agents in a process, and wraps the library methods through which it observes them."""

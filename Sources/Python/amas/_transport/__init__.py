"""Calls the cluster over HTTP, with a key or under a lease."""

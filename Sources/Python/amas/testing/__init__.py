"""Runs agents in a unit test, without a cluster. The manual is docs/testing-agents.md in the repository."""

from ._environment import ApprovalRequest, Environment, ReplayError, Run

__all__ = ["ApprovalRequest", "Environment", "ReplayError", "Run"]

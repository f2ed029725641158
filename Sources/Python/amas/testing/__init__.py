"""Runs agents in a unit test, without a cluster. The manual is docs/testing-agents.md in the repository."""

from ._environment import ApprovalRequest, Conversation, Environment, ReplayError, Run

__all__ = ["ApprovalRequest", "Conversation", "Environment", "ReplayError", "Run"]

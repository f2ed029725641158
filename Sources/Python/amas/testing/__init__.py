"""Runs agents in a unit test, without a cluster. The manual is docs/testing-agents.md in the repository."""

from ._environment import ApprovalRequest, Conversation, Environment, ReplayError, Run
from ._outside_effects import OutsideEffectWarning

__all__ = ["ApprovalRequest", "Conversation", "Environment", "OutsideEffectWarning", "ReplayError", "Run"]

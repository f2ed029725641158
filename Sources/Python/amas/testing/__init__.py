"""Runs agents in a unit test, without a cluster. The manual is docs/testing-agents.md in the repository."""

from ._chat import Conversation
from ._environment import Environment, ReplayError
from ._outside_effects import OutsideEffectWarning
from ._run import ApprovalRequest, Run

__all__ = ["ApprovalRequest", "Conversation", "Environment", "OutsideEffectWarning", "ReplayError", "Run"]

"""A conversation's stored state is the agent's, except for one member."""

from typing import Any

WORKSPACES: str = "$workspaces"


def agents_part(state: Any) -> Any:
    return {key: value for key, value in state.items() if key != WORKSPACES} if isinstance(state, dict) else state

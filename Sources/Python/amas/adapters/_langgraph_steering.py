"""Adds steered messages to the input and the writes of the node with which a model's turn starts."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import copy
import dataclasses
from typing import Any

from langchain_core.messages import BaseMessage, HumanMessage
from langgraph._internal._constants import CONF, PULL
from langgraph.channels import LastValue

from ..context import current
from ._langgraph_notes import MESSAGES, RUN_KEY, STEERED_PREFIX
from ._runs import Run, refuse
from ._steering import Steered, Steering

MODEL_NODE: str = "model"


class GraphSteering:
    def __init__(self, run: Run, loop: Any, option: bool | str) -> None:
        self.messages: Steering = Steering(run)
        # The middleware of `create_agent` must get the messages too, because it may mask or reject them.
        first = next((name for name in loop.nodes if name.endswith(".before_model")), MODEL_NODE)
        self._node: str = option if isinstance(option, str) else first
        if self._node not in loop.nodes:
            refuse(
                f"the graph has no node {self._node!r}; pass its model's node, as in ConversationSaver(steering=NAME)"
            )
        if MESSAGES not in loop.specs or isinstance(loop.specs[MESSAGES], LastValue):
            refuse(f"steering needs the state key {MESSAGES!r} with a reducer, as MessagesState has")

    def end(self, loop: Any) -> None:
        if loop.status != "done":
            self.messages.put_back()
        elif unread := current()._require_turn().unread:
            # This run may have resumed the one that has put them back, and then has them in its state.
            known = _ids_of(loop.channels[MESSAGES].get())
            unread[:] = [each for each in unread if STEERED_PREFIX + each["task_id"] not in known]

    def applies_to(self, task: Any) -> bool:
        """The input of a `Send` is not the graph's state."""
        if task.name != self._node or task.path[0] != PULL:
            return False
        messages = _messages_in(task.input)
        if not isinstance(messages, list) or not all(isinstance(last, BaseMessage) for last in messages[-1:]):
            refuse(f"steering needs LangChain's messages under {MESSAGES!r} in the input of the node {task.name!r}")
        return True


def steering_of(task: Any) -> Steering | None:
    """Returns it if the node takes messages."""
    steering = task.config[CONF][RUN_KEY].steering
    return steering.messages if steering and steering.applies_to(task) else None


def step_of(task: Any) -> int:
    return int(task.config["metadata"]["langgraph_step"])


def as_messages(task: Any, steered: list[Steered]) -> list[Any]:
    """The state of a resumed run already has those that the failed run has put back."""
    known = _ids_of(_messages_in(task.input))
    messages = (HumanMessage(each.text, id=STEERED_PREFIX + each.task_id) for each in steered)
    return [message for message in messages if message.id not in known]


def with_input(task: Any, messages: list[Any]) -> Any:
    if not messages:
        return task
    state = copy.copy(task.input)
    members = state if isinstance(state, dict) else vars(state)
    members[MESSAGES] = [*members[MESSAGES], *messages]
    return dataclasses.replace(task, input=state)


def with_writes(writes: list[Any], messages: list[Any]) -> list[Any]:
    """A second write to the key would change the shape of the graph's `updates`."""
    if not messages:
        return writes
    index = next((index for index, (channel, _) in enumerate(writes) if channel == MESSAGES), None)
    if index is None or not isinstance(own := writes[index][1], list):
        return [(MESSAGES, messages), *writes]
    return [*writes[:index], (MESSAGES, [*messages, *own]), *writes[index + 1 :]]


def _ids_of(messages: list[Any]) -> set[object]:
    return {getattr(message, "id", None) for message in messages}


def _messages_in(state: Any) -> Any:
    return state.get(MESSAGES) if isinstance(state, dict) else getattr(state, MESSAGES, None)

"""Records the tokens and the usage of LangChain's models, and passes them to the callbacks again in a replay."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import asyncio
from collections.abc import Iterator
from typing import Any

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessageChunk
from langchain_core.outputs import ChatGenerationChunk, ChatResult
from langchain_core.runnables import ensure_config
from langgraph._internal._constants import CONF
from langgraph.constants import TAG_NOSTREAM

from .._replay.current import Inside, current_branch, is_on_event_loop
from ..context import current
from ._recordings import Recording, record

# The subject of the recordings of nodes and tools. An item has a `response`, an `event` or a subgraph's `chunk`.
OUTPUT: object = object()
# In a node's configuration: the list of what its models have streamed.
RESPONSES_KEY: str = "__amas_responses"
USAGE_FIELDS: tuple[str, ...] = ("usage_metadata", "response_metadata")


class ResponseRecorder(BaseCallbackHandler):
    """Follows one call of a model. `lengths` divides the text into the chunks in which it has arrived."""

    run_inline = True

    def __init__(self, callbacks: Any) -> None:
        self._response: dict[str, Any] = {"message": {"content": ""}, "tags": callbacks.tags, "lengths": []}
        place = {name: value for name, value in callbacks.metadata.items() if name.startswith("langgraph_")}
        record(OUTPUT, {"response": self._response, "metadata": place})
        callbacks.handlers = [self, *callbacks.handlers]

    def on_llm_new_token(self, token: object, *, chunk: Any = None, **_: object) -> None:
        branch = current_branch()
        if branch and branch.level.call and branch.level.call.is_cancelled and is_on_event_loop():
            # LangChain reads each chunk with `asyncio.wait_for`, which before Python 3.12 loses a cancellation that
            # arrives together with the chunk.
            raise asyncio.CancelledError
        message = self._response["message"]
        if isinstance(chunk, ChatGenerationChunk) and "tool_calls" not in message:
            message["content"] += chunk.text
            message["id"] = chunk.message.id
            self._response["lengths"].append(len(chunk.text))

    def finish(self, result: Any) -> Any:
        """Returns the whole response as one chunk of a stream."""
        message = result.generations[0].message
        fields = {"content": message.content, "id": message.id, "tool_calls": getattr(message, "tool_calls", [])}
        if usage := getattr(message, "usage_metadata", None):
            fields["usage_metadata"] = usage
            fields["response_metadata"] = {"model_name": message.response_metadata.get("model_name")}
        self._response["message"] = fields
        ensure_config()[CONF].get(RESPONSES_KEY, []).append(self._response)
        return _last_chunk(fields)


def has_output(response: dict[str, Any]) -> bool:
    """False for a call that has ended before its first token."""
    return response["message"] != {"content": ""}


def usage_in(recording: Recording, without: list[Any]) -> dict[str, object]:
    """The member of a checkpoint's value with the usage of the responses that a replay does not stream."""
    streamed = set(map(id, without))
    responses = (item["response"] for item in recording.items if "response" in item)
    messages = (response["message"] for response in responses if id(response) not in streamed)
    usage = [{name: message[name] for name in USAGE_FIELDS} for message in messages if "usage_metadata" in message]
    return {"usage": usage} if usage else {}


def count_again(outcome: dict[str, Any]) -> None:
    for usage in outcome.get("usage", ()):
        stream_again({"message": {"content": "", **usage}, "tags": [TAG_NOSTREAM]})


def stream_again(response: dict[str, Any], in_chunks: bool = False, metadata: dict[str, Any] | None = None) -> None:
    """Passes a response of a replayed node to the callbacks, which feed all of a graph's streams."""
    record(OUTPUT, {"response": response, "metadata": metadata})
    lengths = response.get("lengths", []) if in_chunks else []
    model = StoredModel(message=response["message"], tags=response["tags"], lengths=lengths, metadata=metadata)
    with muted():
        list(model.stream([]))


def muted() -> Inside:
    """The stream already has what the token callbacks emitted inside the model's checkpoint."""
    return Inside(current()._attempt.branch().level.muted_branch())


class StoredModel(BaseChatModel):
    message: dict[str, Any]
    lengths: list[int]

    @property
    def _llm_type(self) -> str:
        return "amas-replay"

    def _generate(self, *_: object, **__: object) -> Any:
        return ChatResult(generations=[_last_chunk(self.message)])

    def _stream(self, *_: object, **__: object) -> Iterator[Any]:
        content = self.message["content"]
        start = 0
        for length in self.lengths[:-1] if isinstance(content, str) else ():
            message = AIMessageChunk(content[start : start + length], id=self.message["id"])
            yield ChatGenerationChunk(message=message)
            start += length
        yield _last_chunk({**self.message, "content": content[start:]})


def _last_chunk(fields: dict[str, Any]) -> Any:
    return ChatGenerationChunk(message=AIMessageChunk(**fields, chunk_position="last"))

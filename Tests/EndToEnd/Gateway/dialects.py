"""A model's turn in each vendor's format, whole and as a stream, and the same turn as the vendors' SDKs read it."""

import json
from dataclasses import dataclass, field

import pydantic
from anthropic.types import Message, RawMessageStreamEvent
from openai.types.chat import ChatCompletion, ChatCompletionChunk
from openai.types.responses import Response, ResponseStreamEvent

PATHS = {"chat": "/v1/chat/completions", "messages": "/v1/messages", "responses": "/v1/responses"}
SIGNATURE = "c2lnbmVkIGJ5IHRoZSB2ZW5kb3I="
WHOLE_TYPES = {"chat": ChatCompletion, "messages": Message, "responses": Response}
EVENT_TYPES = {
    "chat": pydantic.TypeAdapter(ChatCompletionChunk),
    "messages": pydantic.TypeAdapter(RawMessageStreamEvent),
    "responses": pydantic.TypeAdapter(ResponseStreamEvent),
}


@dataclass
class Usage:
    plain: int = 10
    read: int = 0
    written: int = 0
    output: int = 5

    @property
    def input(self):
        return self.plain + self.read + self.written


@dataclass
class Turn:
    text: str = ""
    # Pairs of a name and arguments. A string instead of a dictionary is the input of a custom tool.
    calls: list = field(default_factory=list)
    thought: str | None = None
    usage: Usage = field(default_factory=Usage)
    piece_length: int = 5
    number: int = 1
    escapes_brackets: bool = False

    def pieces(self, text):
        return [text[start : start + self.piece_length] for start in range(0, len(text), self.piece_length)]

    def encode(self, arguments):
        text = json.dumps(arguments)
        return text.replace("<", "\\u003c").replace(">", "\\u003e") if self.escapes_brackets else text

    def numbered_calls(self):
        return [(f"call_{self.number}_{index}", *call) for index, call in enumerate(self.calls)]


def chat(turn):
    head = {"id": f"chatcmpl-{turn.number}", "created": 1, "model": "served"}
    usage = {
        "prompt_tokens": turn.usage.input,
        "completion_tokens": turn.usage.output,
        "total_tokens": turn.usage.input + turn.usage.output,
        "prompt_tokens_details": {"cached_tokens": turn.usage.read, "cache_write_tokens": turn.usage.written},
    }
    message = {"role": "assistant", "content": turn.text or None}
    deltas = [{"role": "assistant"}] + [{"content": piece} for piece in turn.pieces(turn.text)]
    for index, (call_id, name, arguments) in enumerate(turn.numbered_calls()):
        call = {"id": call_id, "type": "function", "function": {"name": name, "arguments": turn.encode(arguments)}}
        message.setdefault("tool_calls", []).append(call)
        deltas.append({"tool_calls": [call | {"index": index, "function": {"name": name, "arguments": ""}}]})
        for piece in turn.pieces(turn.encode(arguments)):
            deltas.append({"tool_calls": [{"index": index, "function": {"arguments": piece}}]})
    last = {"index": 0, "finish_reason": "tool_calls" if turn.calls else "stop"}
    choices = [{"index": 0, "delta": delta, "finish_reason": None} for delta in deltas] + [last | {"delta": {}}]
    chunk = head | {"object": "chat.completion.chunk"}
    events = [chunk | {"choices": [choice]} for choice in choices] + [chunk | {"choices": [], "usage": usage}, "[DONE]"]
    return head | {"object": "chat.completion", "choices": [last | {"message": message}], "usage": usage}, events


def messages(turn):
    usage = {
        "input_tokens": turn.usage.plain,
        "cache_read_input_tokens": turn.usage.read,
        "cache_creation_input_tokens": turn.usage.written,
        "output_tokens": turn.usage.output,
    }
    head = {"id": f"msg_{turn.number}", "type": "message", "role": "assistant", "model": "served"}
    events = [{"type": "message_start", "message": head | {"content": [], "usage": usage | {"output_tokens": 1}}}]
    blocks = []

    def add(block, empty, deltas):
        index = len(blocks)
        blocks.append(block)
        events.append({"type": "content_block_start", "index": index, "content_block": block | empty})
        events.extend({"type": "content_block_delta", "index": index, "delta": delta} for delta in deltas)
        events.append({"type": "content_block_stop", "index": index})

    if turn.thought is not None:
        deltas = [{"type": "thinking_delta", "thinking": piece} for piece in turn.pieces(turn.thought)]
        deltas.append({"type": "signature_delta", "signature": SIGNATURE})
        block = {"type": "thinking", "thinking": turn.thought, "signature": SIGNATURE}
        add(block, {"thinking": "", "signature": ""}, deltas)
    if turn.text:
        deltas = [{"type": "text_delta", "text": piece} for piece in turn.pieces(turn.text)]
        add({"type": "text", "text": turn.text}, {"text": ""}, deltas)
    for call_id, name, arguments in turn.numbered_calls():
        deltas = [{"type": "input_json_delta", "partial_json": piece} for piece in turn.pieces(turn.encode(arguments))]
        add({"type": "tool_use", "id": call_id, "name": name, "input": arguments}, {"input": {}}, deltas)
    stop = {"stop_reason": "tool_use" if turn.calls else "end_turn", "stop_sequence": None}
    events.append({"type": "message_delta", "delta": stop, "usage": {"output_tokens": turn.usage.output}})
    return head | stop | {"content": blocks, "usage": usage}, [*events, {"type": "message_stop"}]


def responses(turn):
    usage = {
        "input_tokens": turn.usage.input,
        "output_tokens": turn.usage.output,
        "total_tokens": turn.usage.input + turn.usage.output,
        "input_tokens_details": {"cached_tokens": turn.usage.read, "cache_write_tokens": turn.usage.written},
        "output_tokens_details": {"reasoning_tokens": 0},
    }
    head = {"id": f"resp_{turn.number}", "object": "response", "created_at": 1, "model": "served", "error": None}
    head |= {"parallel_tool_calls": True, "tool_choice": "auto", "tools": []}
    events = [{"type": "response.created", "response": head | {"status": "in_progress", "output": []}}]
    items = []

    def add(item, empty, kind="", text="", **fields):
        place = {"output_index": len(items)}
        item["id"] = f"item_{turn.number}_{len(items)}"
        items.append(item)
        events.append({"type": "response.output_item.added", "item": item | empty, **place})
        for piece in turn.pieces(text):
            events.append({"type": f"response.{kind}.delta", "item_id": item["id"], "delta": piece, **place, **fields})
        events.append({"type": "response.output_item.done", "item": item, **place})

    if turn.thought is not None:
        summary = [{"type": "summary_text", "text": turn.thought}]
        add({"type": "reasoning", "summary": summary, "encrypted_content": SIGNATURE}, {"summary": []})
    if turn.text:
        content = [{"type": "output_text", "text": turn.text, "annotations": []}]
        item = {"type": "message", "role": "assistant", "status": "completed", "content": content}
        add(item, {"content": []}, "output_text", turn.text, content_index=0, logprobs=[])
    for call_id, name, arguments in turn.numbered_calls():
        is_custom = isinstance(arguments, str)
        kind, member = ("custom_tool_call", "input") if is_custom else ("function_call", "arguments")
        text = arguments if is_custom else turn.encode(arguments)
        add({"type": kind, "call_id": call_id, "name": name, member: text}, {member: ""}, f"{kind}_{member}", text)
    whole = head | {"status": "completed", "output": items, "usage": usage}
    events.append({"type": "response.completed", "response": whole})
    return whole, [event | {"sequence_number": number} for number, event in enumerate(events)]


RENDERERS = {"chat": chat, "messages": messages, "responses": responses}


def request_for(dialect, text, **fields):
    """A request with one user message and the tool `write`."""
    function = {"name": "write", "parameters": {"type": "object"}}
    conversation = [{"role": "user", "content": text}]
    if dialect == "chat":
        return {"messages": conversation, "tools": [{"type": "function", "function": function}]} | fields
    if dialect == "responses":
        return {"input": conversation, "tools": [{"type": "function", **function}], "store": False} | fields
    tools = [{"name": "write", "input_schema": function["parameters"]}]
    return {"messages": conversation, "tools": tools, "max_tokens": 1000} | fields


def read_whole(dialect, body):
    """Validates a response with the SDK's type. Returns its text and the arguments of its calls."""
    parsed = WHOLE_TYPES[dialect].model_validate(body)
    if dialect == "chat":
        message = parsed.choices[0].message
        return message.content or "", [json.loads(call.function.arguments) for call in message.tool_calls or []]
    if dialect == "responses":
        calls = [item for item in parsed.output if item.type == "function_call"]
        return parsed.output_text, [json.loads(call.arguments) for call in calls]
    text = "".join(block.text for block in parsed.content if block.type == "text")
    return text, [block.input for block in parsed.content if block.type == "tool_use"]


def deltas_of(dialect, event):
    """Validates an event with the SDK's type. Returns pairs of a call's index, or None for text, and a piece."""
    if event == "[DONE]":
        return []
    parsed = EVENT_TYPES[dialect].validate_python(event)
    if dialect == "chat":
        deltas = [choice.delta for choice in parsed.choices]
        calls = [(call.index, call.function.arguments or "") for delta in deltas for call in delta.tool_calls or []]
        return [(None, delta.content or "") for delta in deltas] + calls
    match event:
        case {"delta": {"text": piece}} | {"type": "response.output_text.delta", "delta": piece}:
            return [(None, piece)]
        case {"delta": {"partial_json": piece}, "index": index}:
            return [(index, piece)]
        case {"type": "response.function_call_arguments.delta", "delta": piece, "output_index": index}:
            return [(index, piece)]
    return []


def read_stream(dialect, events):
    texts = {None: ""}
    for event in events:
        for index, piece in deltas_of(dialect, event):
            texts[index] = texts.get(index, "") + piece
    result = texts.pop(None), [json.loads(text) for text in texts.values()]
    if dialect == "responses":
        assert read_whole(dialect, events[-1]["response"]) == result
    return result

"""Clients of the two chat protocols. They check every event and message against the protocol's Python models."""

import json

from ag_ui import core
from harness import unique
from pydantic import TypeAdapter
from pydantic_ai.ui.vercel_ai import request_types, response_types
from token_holder import events_of

CHUNKS = {model.model_fields["type"].default: model for model in response_types.BaseChunk.__subclasses__()}
EVENT = TypeAdapter(core.Event)


class Page:
    """`shown` has the texts, a (name, arguments, result) for each tool call, and a (type, content) for other parts.

    `status` is that of the last reply, and `needs_reload` whether its response has asked for a reload.
    """

    def __init__(self, holder):
        self.holder = holder
        self.messages = []
        self.status = None
        self.events = iter(())
        self.open_texts = {}

    def read(self, until=None):
        """Reads to the end of the response, or until it shows this last."""
        for event in self.events:
            self.apply(event)
            if until is not None and self.shown[-1:] == [until]:
                return self
        assert until is None and not self.open_texts
        return self

    def steer(self, text):
        """Puts the message before the running reply, as the manual does."""
        place = max((index + 1 for index, each in enumerate(self.messages) if each["role"] == "user"), default=0)
        self.messages.insert(place, self.user_message(text))
        return self.post(**self.STEER)

    def send(self, text, **fields):
        self.messages.append(self.user_message(text))
        return self.post(**fields)

    def connect(self, method, path, body=None):
        response = self.holder.open(method, path, body)
        self.needs_reload = False
        self.status = None
        self.open_texts = {}
        self.events = iter(()) if response.status == 204 else events_of(response)
        return self


class AISDKPage(Page):
    STEER = {"if_busy": "steer"}

    def user_message(self, text):
        return {"id": unique("message"), "role": "user", "parts": [{"type": "text", "text": text}]}

    def post(self, **fields):
        body = {"id": "chat", "trigger": "submit-message", "messages": self.messages}
        request_types.SubmitMessage.model_validate(body)
        return self.connect("POST", "/chat/ai-sdk", body | fields)

    def retry(self):
        return self.post(trigger="regenerate-message", messageId=self.messages.pop()["id"])

    def load(self):
        self.messages = self.holder.get("/chat/ai-sdk/messages")["messages"]
        for message in self.messages:
            request_types.UIMessage.model_validate(message)
        self.messages = self.messages[:-1]
        return self.connect("GET", "/chat/ai-sdk/chat/stream")

    def decide(self, approved):
        for part in self.messages[-1]["parts"]:
            if part.get("state") == "approval-requested":
                part["state"] = "approval-responded"
                part["approval"] |= {"approved": approved, "reason": "no"}
        return self.post()

    def apply(self, chunk):
        # The Python models do not have this one yet.
        if chunk != {"type": "reset-step"}:
            is_data = chunk["type"].startswith("data-")
            (response_types.DataChunk if is_data else CHUNKS[chunk["type"]]).model_validate(chunk)
        parts = self.messages[-1]["parts"]
        tool = {part.get("toolCallId"): part for part in parts}.get(chunk.get("toolCallId"))
        match chunk["type"]:
            case "start" if chunk["messageId"] != self.messages[-1]["id"]:
                self.messages.append({"id": chunk["messageId"], "role": "assistant", "parts": []})
            case "reset-step":
                parts.clear()
            case "text-start" | "reasoning-start":
                part = {"type": chunk["type"].removesuffix("-start"), "text": ""}
                parts.append(self.open_texts.setdefault(chunk["id"], part))
            case "text-delta" | "reasoning-delta":
                self.open_texts[chunk["id"]]["text"] += chunk["delta"]
            case "text-end" | "reasoning-end":
                del self.open_texts[chunk["id"]]
            case "source-url":
                parts.append(chunk)
            case kind if kind.startswith("data-"):
                earlier = [
                    part for part in parts if "id" in part and (part["type"], part["id"]) == (kind, chunk.get("id"))
                ]
                if earlier:
                    earlier[0]["data"] = chunk["data"]
                else:
                    parts.append(chunk)
            case "tool-input-available":
                call = {"toolCallId": chunk["toolCallId"], "input": chunk["input"]}
                parts.append({"type": f"tool-{chunk['toolName']}", "state": "input-available", **call})
            case "tool-output-available":
                tool.update(state="output-available", output=chunk["output"])
            case "tool-output-error":
                tool.update(state="output-error", errorText=chunk["errorText"])
            case "tool-approval-request":
                tool.update(state="approval-requested", approval={"id": chunk["approvalId"]})
            case "message-metadata":
                self.needs_reload = chunk["messageMetadata"].get("reload", False)
            case "finish":
                self.status = "completed" if chunk["finishReason"] == "stop" else "waiting"
            case "abort":
                self.status = "cancelled"
            case "error":
                self.status = chunk["errorText"]

    @property
    def shown(self):
        shown = []
        for part in (part for message in self.messages for part in message["parts"]):
            if "text" in part:
                shown.append(part["text"] if part["type"] == "text" else ("reasoning", part["text"]))
            elif part["type"] == "source-url":
                shown.append(("source", {name: part[name] for name in ("url", "title") if name in part}))
            elif "data" in part and part["type"] != "data-item":
                shown.append((part["type"].removeprefix("data-"), part["data"]))
            elif "toolCallId" in part:
                shown.append(
                    (part["type"].removeprefix("tool-"), part["input"], part.get("errorText", part.get("output")))
                )
        return shown


class AGUIPage(Page):
    STEER = {"forwardedProps": {"if_busy": "steer"}}

    def user_message(self, text):
        return {"id": unique("message"), "role": "user", "content": text}

    def retry(self):
        return self.post(forwardedProps={"retry": True})

    def post(self, **fields):
        messages = [message for message in self.messages if message["role"] != "activity"]
        body = {"threadId": "chat", "runId": unique("run"), "protocolVersion": "1.0", "messages": messages}
        core.RunAgentInput.model_validate(body | fields)
        return self.connect("POST", "/chat/ag-ui", body | fields)

    def load(self):
        self.messages = []
        return self.post()

    def decide(self, approved):
        answer = {"status": "resolved", "payload": {"approved": approved, "reason": "no"}}
        return self.post(resume=[{"interruptId": each["id"], **answer} for each in self.interrupts])

    def message(self, message_id, role):
        """Like the real client, it adds to a message that it has already."""
        if all(message["id"] != message_id for message in self.messages):
            self.messages.append({"id": message_id, "role": role})
        return next(message for message in self.messages if message["id"] == message_id)

    def merge(self, snapshot):
        """The real client keeps the order of its messages, and its reasoning or activities if the snapshot has none."""
        kept_roles = {"reasoning", "activity"} - {message["role"] for message in snapshot}
        new = {message["id"]: message for message in snapshot}
        known = [each if each["role"] in kept_roles else new.pop(each["id"], None) for each in self.messages]
        self.messages = [message for message in known if message] + list(new.values())

    def apply(self, event):
        assert not EVENT.validate_python(event).model_extra
        assert self.status == (None if event["type"] == "RUN_STARTED" else "running")
        match event["type"]:
            case "RUN_STARTED":
                self.status = "running"
            case "MESSAGES_SNAPSHOT":
                assert not self.open_texts
                self.merge(event["messages"])
            case "TEXT_MESSAGE_START" | "REASONING_MESSAGE_START":
                self.open_texts[event["messageId"]] = self.message(event["messageId"], event["role"])
                self.open_texts[event["messageId"]].setdefault("content", "")
            case "TEXT_MESSAGE_CONTENT" | "REASONING_MESSAGE_CONTENT":
                self.open_texts[event["messageId"]]["content"] += event["delta"]
            case "TEXT_MESSAGE_END" | "REASONING_MESSAGE_END":
                del self.open_texts[event["messageId"]]
            case "ACTIVITY_SNAPSHOT":
                activity = self.message(event["messageId"], "activity")
                activity.update(activityType=event["activityType"], content=event["content"])
            case "TOOL_CALL_START":
                function = {"name": event["toolCallName"], "arguments": ""}
                call = {"id": event["toolCallId"], "type": "function", "function": function}
                self.message(event["parentMessageId"], "assistant").setdefault("toolCalls", []).append(call)
            case "TOOL_CALL_ARGS":
                self.message(event["toolCallId"], "assistant")["toolCalls"][0]["function"]["arguments"] += event[
                    "delta"
                ]
            case "TOOL_CALL_RESULT":
                result = {"toolCallId": event["toolCallId"], "content": event["content"]}
                self.messages.append({"id": event["messageId"], "role": "tool", **result})
            case "CUSTOM" if event["name"] == "reload":
                self.needs_reload = True
            case "RUN_FINISHED":
                outcome = event["outcome"]
                self.interrupts = outcome.get("interrupts")
                self.status = {"success": "completed", "interrupt": "waiting"}.get(outcome["type"], outcome["type"])
            case "RUN_ERROR":
                self.status = event["message"]

    @property
    def shown(self):
        results = {each["toolCallId"]: each["content"] for each in self.messages if each["role"] == "tool"}
        shown = []
        for message in self.messages:
            for call in message.get("toolCalls", []):
                result = results.get(call["id"])
                arguments = json.loads(call["function"]["arguments"] or "null")
                shown.append((call["function"]["name"], arguments, None if result == "null" else result))
            if message["role"] in ("reasoning", "activity"):
                shown.append((message.get("activityType", "reasoning"), message["content"]))
            elif message["role"] != "tool" and "content" in message:
                shown.append(message["content"])
        return shown

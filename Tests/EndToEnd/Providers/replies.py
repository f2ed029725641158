"""Responses in the vendors' formats, and the ledger rows that they lead to."""

import json

from harness import eventually


def sse(*events):
    return "".join(f"data: {json.dumps(event)}\n\n" for event in events).encode()


def streaming(*events, headers=None):
    return lambda call: call.reply(200, sse(*events), {"Content-Type": "text/event-stream", **(headers or {})})


def response_event(status, **fields):
    return {"type": f"response.{status}", "response": {"id": "resp_7", "status": status, "output": [], **fields}}


def chat_body(text="ok", finish="stop", member="message", **fields):
    return {"choices": [{"index": 0, member: {"content": text}, "finish_reason": finish}], **fields}


def ledger(gateway, settings, count=1):
    """Returns the rows of a provider without its probes, the oldest first."""

    def read():
        page = gateway.cluster.api("GET", f"/usage/calls?provider={settings['id']}&limit=100")
        calls = [call for call in reversed(page["calls"]) if call["user"] != "(probe)"]
        return len(calls) >= count and calls

    return eventually(read, f"{count} calls in the ledger")

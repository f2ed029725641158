"""Slack's Web API. Blocks are checked with slack-sdk's classes."""

import json
import time

from slack_sdk.models.blocks import Block

from .oauth import TokenFamily
from .server import Mock, Request, Response, credential, route

CHANNEL = "C0123456789"


def error(code: str) -> Response:
    return Response(200, {"ok": False, "error": code})


def validate_blocks(blocks: list[dict]) -> None:
    for block in blocks:
        parsed = Block.parse(block)
        assert parsed is not None, f"unknown block {block}"
        parsed.to_dict()


class Slack(Mock):
    platform = "slack"

    def __init__(self) -> None:
        super().__init__()
        self.token, self.webhook_secret, self.oauth = credential(), credential(), TokenFamily()
        self.messages: list[dict] = []
        self.has_history_scope: bool = True
        self.config = {"base_url": self.url, "token_url": f"{self.url}/api/oauth.v2.access", "channel": CHANNEL}
        self.credentials = {"token": self.token, "webhook_secret": self.webhook_secret}

    def authorize(self, request: Request) -> Response | None:
        if request.path.endswith("oauth.v2.access") or request.bearer in {self.token, *self.oauth.access_tokens}:
            return None
        return error("token_expired" if self.oauth.refreshes else "invalid_auth")

    @route("POST", "/api/oauth.v2.access")
    def refresh(self, request: Request) -> dict:
        return self.oauth.refresh(request, ok=True, expires_in=43200).body

    @route("POST", "/api/auth.test")
    def identify(self, request: Request) -> dict:
        return {"ok": True, "team": "Acme", "team_id": "T111", "user": "amas", "user_id": "UBOT", "bot_id": "BBOT"}

    @route("POST", "/api/chat.postMessage")
    def post(self, request: Request) -> Response | dict:
        body = request.json
        assert request.headers.get_content_charset() == "utf-8"
        assert body.get("text") or body.get("blocks")
        assert len(body.get("text", "")) <= 40000 and len(body.get("blocks", [])) <= 50
        assert "metadata" not in body or set(body["metadata"]) == {"event_type", "event_payload"}
        self.validate(validate_blocks, body.get("blocks", []))
        if len(json.dumps(body.get("blocks", []), ensure_ascii=False)) > 13000:
            return error("msg_blocks_too_long")
        if body["channel"] not in (CHANNEL, "#general"):
            return error("channel_not_found")
        self.messages.append({**body, "type": "message", "user": "UBOT", "ts": f"{time.time():.6f}"})
        return {"ok": True, "channel": CHANNEL, "ts": self.messages[-1]["ts"], "message": self.messages[-1]}

    @route("GET", r"/api/conversations\.(history|replies)")
    def read(self, request: Request, method: str) -> Response | dict:
        query = request.query
        if not self.has_history_scope:
            return Response(200, {"ok": False, "error": "missing_scope", "needed": "channels:history"})
        if query["channel"] != CHANNEL:
            return error("channel_not_found")
        thread = query["ts"] if method == "replies" else None
        found = [
            {name: value for name, value in message.items() if name != "metadata" or query.get("include_all_metadata")}
            for message in (self.messages if thread else reversed(self.messages))
            if message.get("thread_ts") == thread and float(message["ts"]) > float(query.get("oldest", 0))
        ]
        # A cursor names a message, so that new messages do not shift the pages.
        start = next((index for index, message in enumerate(found) if message["ts"] == query.get("cursor")), 0)
        end = start + min(int(query.get("limit", 100)), 999)
        cursor = {"next_cursor": found[end]["ts"] if end < len(found) else ""}
        return {"ok": True, "messages": found[start:end], "has_more": end < len(found), "response_metadata": cursor}

"""An OAuth client's tokens. A refresh token works once, and its reuse revokes the whole family."""

import base64
import time

from .server import Request, Response, credential


class TokenFamily:
    def __init__(self) -> None:
        self.client_id, self.client_secret = "the-client", credential()
        self.refresh_token: str = credential()
        self.access_tokens: set[str] = set()
        self.refreshes: int = 0
        self.revoked: bool = False

    @property
    def credentials(self) -> dict[str, str]:
        return {"client_id": self.client_id, "client_secret": self.client_secret, "refresh_token": self.refresh_token}

    def check_client(self, request: Request) -> None:
        basic = "Basic " + base64.b64encode(f"{self.client_id}:{self.client_secret}".encode()).decode()
        given = request.arguments.get("client_id"), request.arguments.get("client_secret")
        assert request.headers["Authorization"] == basic or given == (self.client_id, self.client_secret)

    def issue(self) -> str:
        self.access_tokens.add(token := credential())
        return token

    def refresh(self, request: Request, **fields: object) -> Response:
        self.check_client(request)
        assert request.arguments["grant_type"] == "refresh_token"
        if self.revoked or request.arguments["refresh_token"] != self.refresh_token:
            self.revoked = True
            self.access_tokens.clear()
            return Response(400, {"ok": False, "error": "invalid_grant"})
        # Long enough for a second node to start a refresh, if nothing stops it.
        time.sleep(0.2)
        self.refreshes += 1
        self.refresh_token = credential()
        tokens = {"access_token": self.issue(), "refresh_token": self.refresh_token, "token_type": "bearer"}
        return Response(200, {**tokens, **fields})

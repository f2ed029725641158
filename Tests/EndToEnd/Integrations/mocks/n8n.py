"""n8n's public API and one published workflow, which verifies calls with standardwebhooks."""

import base64
import secrets

from standardwebhooks import Webhook

from .server import Mock, Request, Response, credential, route

WORKFLOW = {
    "id": "wf1",
    "name": "Triage",
    "active": True,
    "nodes": [
        {"name": "Note", "type": "n8n-nodes-base.set", "parameters": {}},
        {"name": "Webhook", "type": "n8n-nodes-base.webhook", "parameters": {"httpMethod": "POST", "path": "triage"}},
    ],
}
EXECUTION = {"id": "1000", "workflowId": "wf1", "status": "success", "finished": True, "mode": "webhook"}


def signing_secret() -> str:
    return "whsec_" + credential(base64.b64encode(secrets.token_bytes(24)).decode())


class N8n(Mock):
    platform = "n8n"

    def __init__(self) -> None:
        super().__init__()
        self.token, self.webhook_token, self.webhook_secret = credential(), credential(), signing_secret()
        self.runs: list[dict] = []
        self.deduplicates: bool = False
        self.seen: set[str] = set()
        self.config = {"base_url": self.url}
        self.credentials = {name: getattr(self, name) for name in ("token", "webhook_token", "webhook_secret")}

    def authorize(self, request: Request) -> Response | None:
        if request.path.startswith("/api/") and request.headers["X-N8N-API-KEY"] != self.token:
            return Response(401, {"message": "unauthorized"})
        return None

    @route("POST", "/webhook/(.+)")
    def run(self, request: Request, path: str) -> Response:
        assert self.token not in str(request.headers), "a workflow can read the API key"
        assert request.bearer == self.webhook_token
        Webhook(self.webhook_secret).verify(request.body, dict(request.headers))
        if path != "triage":
            return Response(404, {"code": 404, "message": f'The requested webhook "POST {path}" is not registered.'})
        if not (self.deduplicates and request.headers["webhook-id"] in self.seen):
            self.runs.append(request.json)
        self.seen.add(request.headers["webhook-id"])
        return Response(200, {"message": "Workflow was started"})

    @route("GET", "/api/v1/workflows")
    def workflows(self, request: Request) -> dict:
        assert int(request.query.get("limit", 100)) <= 250
        return {"data": [] if request.query.get("active") == "false" else [WORKFLOW], "nextCursor": None}

    @route("GET", "/api/v1/workflows/wf1")
    def workflow(self, request: Request) -> dict:
        return WORKFLOW

    @route("GET", "/api/v1/executions")
    def executions(self, request: Request) -> dict:
        assert set(request.query) <= {"workflowId", "status", "limit", "cursor", "includeData"}
        matches = all(request.query.get(name, EXECUTION[name]) == EXECUTION[name] for name in ("workflowId", "status"))
        return {"data": [EXECUTION] if matches else [], "nextCursor": None}

    @route("GET", "/api/v1/executions/1000")
    def execution(self, request: Request) -> dict:
        runs = {"Note": [{"data": {"main": [[{"json": {"verdict": "ship it"}}]]}}]}
        data = {"data": {"resultData": {"lastNodeExecuted": "Note", "runData": runs}}}
        return {**EXECUTION, **(data if request.query.get("includeData") == "true" else {})}

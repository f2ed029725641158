"""Jira Cloud's REST API version 3. Bodies are checked with Atlassian's OpenAPI document and ADF schema."""

import base64
import json
import re
from datetime import UTC, datetime

from .oauth import TokenFamily
from .schemas import schema
from .server import Mock, Request, Response, credential, route

API = "/rest/api/3"
ISSUE = rf"{API}/issue/(SEC-\d+)"
# The transitions from each status: id, name and target.
WORKFLOW = {"To Do": [("11", "Start", "In Progress")], "In Progress": [("21", "Finish", "Done")], "Done": []}
CLAUSE = r'(project|labels) ?= ?("[\w-]+"|[\w-]+)'


def timestamp() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "+0000")


def status(name: str) -> dict:
    return {"id": str(list(WORKFLOW).index(name) + 1), "name": name}


class Jira(Mock):
    platform = "jira"

    def __init__(self) -> None:
        super().__init__()
        self.token, self.webhook_secret, self.oauth = credential(), credential(), TokenFamily()
        self.basic = "Basic " + credential(base64.b64encode(f"bot@acme.example:{self.token}".encode()).decode())
        self.issues: dict[str, dict] = {}
        self.comments: dict[str, list[dict]] = {}
        self.transitions: list[str] = []
        # So many of the next searches find nothing.
        self.lagging_searches: int = 0
        self.config = {"base_url": self.url, "token_url": f"{self.url}/oauth/token", "project": "SEC"}
        self.credentials = {"email": "bot@acme.example", "token": self.token, "webhook_secret": self.webhook_secret}

    def add_issue(self, **fields: object) -> str:
        key = f"SEC-{len(self.issues) + 1}"
        self.issues[key] = {"labels": [], "status": status("To Do"), "updated": timestamp(), **fields}
        self.comments[key] = []
        return key

    def authorize(self, request: Request) -> Response | None:
        known = request.headers["Authorization"] == self.basic or request.bearer in self.oauth.access_tokens
        return None if known or request.path == "/oauth/token" else Response(401, {"errorMessages": ["Unauthorized"]})

    def body(self, request: Request, name: str) -> dict:
        self.validate(schema("jira/openapi.json", f"#/components/schemas/{name}"), request.json)
        return request.json

    def check_document(self, document: dict) -> None:
        assert len(json.dumps(document, separators=(",", ":"), ensure_ascii=False)) <= 32767
        self.validate(schema("jira/adf-schema.json"), document)

    def check_fields(self, fields: dict) -> None:
        assert re.fullmatch("[^\r\n]{1,255}", fields.get("summary", "unchanged"))
        assert all(re.fullmatch(r"\S{1,255}", label) for label in fields.get("labels", []))
        if "description" in fields:
            self.check_document(fields["description"])

    def reference(self, key: str) -> dict:
        return {"id": str(10000 + int(key[4:])), "key": key, "self": f"{self.url}{API}/issue/{key}"}

    @route("POST", "/oauth/token")
    def refresh(self, request: Request) -> Response:
        return self.oauth.refresh(request, expires_in=3600)

    @route("GET", f"{API}/myself")
    def identify(self, request: Request) -> dict:
        return {"accountId": "bot-account", "displayName": "AMAS", "active": True}

    @route("POST", f"{API}/issue")
    def create(self, request: Request) -> Response:
        fields = self.body(request, "IssueUpdateDetails")["fields"]
        self.check_fields(fields)
        assert fields["summary"] and fields["issuetype"]
        if fields["project"] != {"key": "SEC"}:
            return Response(400, {"errorMessages": [], "errors": {"project": "valid project is required"}})
        return Response(201, self.reference(self.add_issue(**fields)))

    @route("GET", ISSUE)
    def read(self, request: Request, key: str) -> dict:
        return {**self.reference(key), "fields": self.issues[key]}

    @route("PUT", ISSUE)
    def update(self, request: Request, key: str) -> Response:
        body, issue = self.body(request, "IssueUpdateDetails"), self.issues[key]
        self.check_fields(body.get("fields", {}))
        assert not set(body.get("fields", {})) & set(body.get("update", {}))
        issue |= {**body.get("fields", {}), "updated": timestamp()}
        added = {change["add"] for change in body.get("update", {}).get("labels", [])}
        issue["labels"] = sorted({*issue["labels"], *added})
        return Response(204)

    @route("POST", f"{ISSUE}/comment")
    def comment(self, request: Request, key: str) -> Response:
        body = self.body(request, "Comment")
        self.check_document(body["body"])
        self.comments[key].append({"id": str(len(self.comments[key]) + 1), "created": timestamp(), **body})
        return Response(201, self.comments[key][-1])

    @route("GET", f"{ISSUE}/comment")
    def list_comments(self, request: Request, key: str) -> dict:
        comments = self.comments[key][:: -1 if request.query.get("orderBy") == "-created" else 1]
        start, size = int(request.query.get("startAt", 0)), min(int(request.query.get("maxResults", 100)), 100)
        return {"startAt": start, "maxResults": size, "total": len(comments), "comments": comments[start:][:size]}

    @route("GET", f"{ISSUE}/transitions")
    def list_transitions(self, request: Request, key: str) -> dict:
        available = WORKFLOW[self.issues[key]["status"]["name"]]
        return {"transitions": [{"id": number, "name": name, "to": status(to)} for number, name, to in available]}

    @route("POST", f"{ISSUE}/transitions")
    def transition(self, request: Request, key: str) -> Response:
        wanted = self.body(request, "IssueUpdateDetails")["transition"]["id"]
        for transition in self.list_transitions(request, key)["transitions"]:
            if transition["id"] == wanted:
                self.issues[key] |= {"status": transition["to"], "updated": timestamp()}
                self.transitions.append(key)
                return Response(204)
        return Response(400, {"errorMessages": [f"Transition id '{wanted}' is not valid for this issue."]})

    @route("POST", f"{API}/search/jql")
    def search(self, request: Request) -> dict:
        body = self.body(request, "SearchAndReconcileRequestBean")
        assert re.fullmatch(rf"{CLAUSE}( AND {CLAUSE})*( ORDER BY \w+( ASC| DESC)?)?", body["jql"], re.I), "JQL"
        wanted = {name: value.strip('"') for name, value in re.findall(CLAUSE, body["jql"])}
        keys = [key for key, fields in self.issues.items() if wanted["labels"] in fields["labels"]]
        if self.lagging_searches:
            self.lagging_searches, keys = self.lagging_searches - 1, []
        issues = [self.read(request, key) for key in keys if wanted.get("project", "SEC") == "SEC"]
        return {"isLast": True, "issues": issues if body.get("fields") else [{"id": each["id"]} for each in issues]}

"""Notion's API with one page and one database. Bodies are checked with the schema of the official SDK's types."""

import uuid
from datetime import UTC, datetime
from typing import Any

from .oauth import TokenFamily
from .schemas import schema
from .server import Mock, Request, Response, credential, route

PARENT, DATABASE, SOURCE, BOT = (str(uuid.uuid4()) for _ in range(4))
PARENTS = {"page_id": PARENT, "data_source_id": SOURCE}
COLUMNS = {"Name": "title", "Risk": "select", "Count": "number", "Marker": "rich_text"}
TEXTS = ("title", "rich_text")
ID = "([0-9a-f-]{32,36})"


def check_limits(value: Any) -> None:
    if isinstance(value, list):
        assert len(value) <= 100, "an array has more than 100 items"
    if isinstance(value, str):
        assert len(value.encode("utf-16-le")) <= 4000, "a text has more than 2,000 characters"
    for item in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        check_limits(item)


def as_read(runs: list[dict]) -> list[dict]:
    return [{"type": "text", **run, "plain_text": run["text"]["content"]} for run in runs]


def plain(runs: list[dict]) -> str:
    return "".join(run["plain_text"] for run in runs)


def minute() -> str:
    """Notion rounds times down to the minute."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:00.000Z")


def listing(items: list[dict], arguments: dict) -> dict:
    cursor, size = arguments.get("start_cursor"), int(arguments.get("page_size", 100))
    assert size <= 100
    start = [item["id"] for item in items].index(cursor) if cursor else 0
    following = items[start + size]["id"] if start + size < len(items) else None
    page = items[start : start + size]
    return {"object": "list", "results": page, "has_more": following is not None, "next_cursor": following}


class Notion(Mock):
    platform = "notion"

    def __init__(self) -> None:
        super().__init__()
        self.token, self.webhook_secret, self.oauth = credential(), credential(), TokenFamily()
        self.pages: dict[str, dict] = {}
        self.children: dict[str, list[dict]] = {PARENT: []}
        self.config = {"base_url": self.url, "token_url": f"{self.url}/v1/oauth/token"}
        self.config |= {"parent": PARENT.replace("-", ""), "database": DATABASE}
        self.credentials = {"token": self.token, "webhook_secret": self.webhook_secret}

    def title(self, page: dict) -> str:
        return next(plain(value["title"]) for value in page["properties"].values() if "title" in value)

    def lines(self, page: str) -> list[str]:
        """The text of each block, without the markers."""
        runs = [block[block["type"]].get("rich_text", []) for block in self.children[str(uuid.UUID(page))]]
        return [plain(run) for run in runs if run and run[0].get("annotations", {}).get("color") != "gray"]

    def authorize(self, request: Request) -> Response | None:
        if request.path == "/v1/oauth/token":
            return None
        assert request.headers["Notion-Version"] == "2026-03-11"
        if request.bearer not in {self.token, *self.oauth.access_tokens}:
            return Response(401, {"object": "error", "code": "unauthorized", "message": "API token is invalid."})
        return None

    def body(self, request: Request, name: str) -> dict:
        assert len(request.body) <= 500_000
        assert not {"archived", "after"} & set(request.json), "removed in this API version"
        check_limits(request.json)
        self.validate(schema("notion/bodies.schema.json", f"#/$defs/{name}BodyParameters"), request.json)
        return request.json

    def append(self, parent: str, blocks: list[dict], depth: int = 0) -> list[dict]:
        assert depth <= 2 or not blocks, "blocks are nested too deeply"
        added = []
        for block in blocks:
            kind = next(name for name in block if name not in ("object", "type"))
            content, identifier = dict(block[kind]), str(uuid.uuid4())
            nested = self.append(identifier, content.pop("children", []), depth + 1)
            if "rich_text" in content:
                content["rich_text"] = as_read(content["rich_text"])
            common = {"object": "block", "id": identifier, "created_time": minute(), "has_children": bool(nested)}
            added.append({**common, "type": kind, kind: content})
        self.children.setdefault(parent, []).extend(added)
        return added

    def set_properties(self, page: dict, properties: dict) -> None:
        columns = COLUMNS if "data_source_id" in page["parent"] else {"title": "title"}
        for name, value in properties.items():
            name = "Name" if name == "title" and columns is COLUMNS else name
            kind = columns[name]
            content = as_read(value[kind]) if kind in TEXTS else value[kind]
            page["properties"][name] = {"type": kind, kind: content}

    def add_page(self, kind: str, properties: dict, blocks: list[dict]) -> dict:
        identifier, columns = str(uuid.uuid4()), {"title": "title"} if kind == "page_id" else COLUMNS
        empty = {name: {"type": type, type: [] if type in TEXTS else None} for name, type in columns.items()}
        page = {"object": "page", "id": identifier, "url": f"{self.url}/{identifier}", "created_time": minute()}
        page |= {"parent": {"type": kind, kind: PARENTS[kind]}, "properties": empty, "in_trash": False}
        self.set_properties(page, properties)
        self.append(identifier, blocks)
        self.pages[identifier] = page
        if kind == "page_id":
            block = {"object": "block", "id": identifier, "created_time": minute(), "has_children": True}
            self.children[PARENT].append({**block, "type": "child_page", "child_page": {"title": self.title(page)}})
        return page

    @route("POST", "/v1/oauth/token")
    def refresh(self, request: Request) -> Response:
        assert request.json and request.headers["Authorization"].startswith("Basic ")
        return self.oauth.refresh(request)

    @route("GET", "/v1/users/me")
    def identify(self, request: Request) -> dict:
        return {"object": "user", "id": BOT, "name": "AMAS", "type": "bot", "bot": {"workspace_name": "Acme"}}

    @route("GET", f"/v1/databases/{ID}")
    def database(self, request: Request, identifier: str) -> dict:
        assert str(uuid.UUID(identifier)) == DATABASE
        return {"object": "database", "id": DATABASE, "data_sources": [{"id": SOURCE, "name": "Findings"}]}

    @route("GET", f"/v1/data_sources/{ID}")
    def data_source(self, request: Request, identifier: str) -> dict:
        assert str(uuid.UUID(identifier)) == SOURCE
        columns = {name: {"id": name, "name": name, "type": kind, kind: {}} for name, kind in COLUMNS.items()}
        return {"object": "data_source", "id": SOURCE, "properties": columns}

    @route("POST", f"/v1/data_sources/{ID}/query")
    def query(self, request: Request, identifier: str) -> dict:
        assert str(uuid.UUID(identifier)) == SOURCE
        body = self.body(request, "QueryDataSource")

        def matches(page: dict, condition: dict) -> bool:
            if "and" in condition:
                return all(matches(page, part) for part in condition["and"])
            if "timestamp" in condition:
                start = datetime.fromisoformat(condition["created_time"]["on_or_after"])
                return datetime.fromisoformat(page["created_time"]) >= start
            name = "Name" if condition["property"] == "title" else condition["property"]
            wanted = (condition.get("rich_text") or condition["title"])["equals"]
            return plain(page["properties"][name][COLUMNS[name]]) == wanted

        rows = [page for page in reversed(self.pages.values()) if "data_source_id" in page["parent"]]
        return listing([row for row in rows if matches(row, body.get("filter", {"and": []}))], body)

    @route("POST", "/v1/pages")
    def create(self, request: Request) -> Response | dict:
        body = self.body(request, "CreatePage")
        kind = "page_id" if "page_id" in body["parent"] else "data_source_id"
        if str(uuid.UUID(body["parent"][kind])) != PARENTS[kind]:
            return Response(404, {"object": "error", "code": "object_not_found", "message": "Could not find page"})
        return self.add_page(kind, body["properties"], body.get("children", []))

    @route("GET", f"/v1/pages/{ID}")
    def page(self, request: Request, identifier: str) -> dict:
        return self.pages[str(uuid.UUID(identifier))]

    @route("PATCH", f"/v1/pages/{ID}")
    def update(self, request: Request, identifier: str) -> dict:
        body, page = self.body(request, "UpdatePage"), self.page(request, identifier)
        self.set_properties(page, body.get("properties", {}))
        page["in_trash"] = body.get("in_trash", page["in_trash"])
        return page

    @route("PATCH", f"/v1/pages/{ID}/markdown")
    def replace_content(self, request: Request, identifier: str) -> dict:
        markdown = self.body(request, "UpdatePageMarkdown")["replace_content"]["new_str"]
        assert markdown == "", "this mock cannot parse Notion's Markdown"
        self.children[self.page(request, identifier)["id"]] = []
        return {"object": "page_markdown", "id": identifier, "markdown": "", "truncated": False}

    @route("GET", f"/v1/blocks/{ID}/children")
    def list_children(self, request: Request, identifier: str) -> dict:
        return listing(self.children[str(uuid.UUID(identifier))], request.query)

    @route("PATCH", f"/v1/blocks/{ID}/children")
    def append_children(self, request: Request, identifier: str) -> dict:
        assert str(uuid.UUID(identifier)) in self.children
        return listing(
            self.append(str(uuid.UUID(identifier)), self.body(request, "AppendBlockChildren")["children"]), {}
        )

"""GitHub's REST API for the repository acme/shop. Bodies are checked with githubkit's models."""

import itertools
import re
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlencode

import jwt
from githubkit_schemas.v2026_03_10 import models

from . import keys
from .oauth import TokenFamily
from .server import Mock, Request, Response, credential, now, route

REPOSITORY = "/repos/acme/shop"
APP, INSTALLATION = 12345, 67890


def model(name: str) -> Callable[[Any], None]:
    def validate(body: Any) -> None:
        definition = getattr(models, name)
        definition.model_validate(body)
        assert set(body) <= set(definition.model_fields), f"{name} lacks some of {set(body)}"

    return validate


class GitHub(Mock):
    platform = "github"

    def __init__(self) -> None:
        super().__init__()
        self.token, self.webhook_secret, self.oauth = credential(), credential(), TokenFamily()
        self.installation_tokens: set[str] = set()
        self.ids = itertools.count(100)
        self.issues: list[dict] = []
        self.pulls: list[dict] = []
        self.comments: list[dict] = []
        self.reviews: list[dict] = []
        self.dispatches: list[dict] = []
        self.check_runs: list[dict] = []
        self.annotations: dict[int, list[dict]] = {}
        # The lines that every pull request adds, by file.
        self.diff: dict[str, range] = {"app.py": range(1, 11)}
        self.config = {"base_url": self.url, "git_url": self.url, "repositories": ["acme/shop"]}
        self.config["token_url"] = f"{self.url}/login/oauth/access_token"
        self.credentials = {"token": self.token, "webhook_secret": self.webhook_secret}

    def as_app(self) -> "GitHub":
        self.config |= {"app_id": APP, "installation_id": INSTALLATION}
        self.credentials = {"private_key": keys.PKCS1, "webhook_secret": self.webhook_secret}
        return self

    def authorize(self, request: Request) -> Response | None:
        if request.path.startswith("/login/"):
            return None
        assert request.headers["User-Agent"]
        assert request.headers["Accept"] == "application/vnd.github+json"
        assert request.headers["X-GitHub-Api-Version"] == "2026-03-10"
        if request.path.startswith("/app"):
            claims = jwt.decode(credential(request.bearer), keys.PUBLIC_KEY, ["RS256"], options={"verify_iss": False})
            assert str(claims["iss"]) == str(APP) and claims["iat"] < time.time() < claims["exp"] <= time.time() + 600
        elif request.bearer not in {self.token, *self.installation_tokens, *self.oauth.access_tokens}:
            return Response(401, {"message": "Bad credentials"})
        elif "/check-runs" in request.path and request.bearer not in self.installation_tokens:
            return Response(403, {"message": "You must authenticate via a GitHub App."})
        return None

    def create(self, items: list[dict], fields: dict) -> Response:
        number = next(self.ids)
        assert len(fields.get("title", "")) <= 256 and len(fields.get("body", "")) <= 65536
        times = {"created_at": now(), "updated_at": now()}
        items.append({"id": number, "number": number, "html_url": f"{self.url}/acme/shop/{number}", **times, **fields})
        return Response(201, items[-1])

    def page(self, request: Request, items: list[dict]) -> Response:
        if since := request.query.get("since"):
            start = datetime.fromisoformat(since)
            items = [item for item in items if datetime.fromisoformat(item["updated_at"]) >= start]
        size, number = min(int(request.query.get("per_page", 30)), 100), int(request.query.get("page", 1))
        following = f"{self.url}{request.path}?{urlencode({**request.query, 'page': number + 1})}"
        headers = {"Link": f'<{following}>; rel="next"'} if number * size < len(items) else {}
        return Response(200, items[(number - 1) * size : number * size], headers)

    @route("POST", "/login/oauth/access_token")
    def refresh(self, request: Request) -> Response:
        assert "json" in request.headers["Accept"], "without it, GitHub responds with a form"
        return self.oauth.refresh(request, expires_in=28800)

    @route("POST", f"/app/installations/{INSTALLATION}/access_tokens")
    def installation_token(self, request: Request) -> Response:
        if request.body:
            self.validate(model("AppInstallationsInstallationIdAccessTokensPostBody"), request.json)
        self.installation_tokens.add(token := credential())
        expiry = datetime.now(UTC) + timedelta(hours=1)
        return Response(201, {"token": token, "expires_at": expiry.strftime("%Y-%m-%dT%H:%M:%SZ")})

    @route("GET", "/user")
    def user(self, request: Request) -> Response:
        if request.bearer in self.installation_tokens:
            return Response(403, {"message": "Resource not accessible by integration"})
        return Response(200, {"login": "amas-bot", "id": 1})

    @route("GET", "/installation/repositories")
    def repositories(self, request: Request) -> dict:
        assert request.bearer in self.installation_tokens
        return {"total_count": 1, "repositories": [{"full_name": "acme/shop"}]}

    @route("POST", f"{REPOSITORY}/issues")
    def create_issue(self, request: Request) -> Response:
        self.validate(model("ReposOwnerRepoIssuesPostBody"), request.json)
        return self.create(self.issues, {"state": "open", **request.json})

    def listed(self, request: Request, items: list[dict]) -> Response:
        items = [item for item in items if request.query.get("state", "open") in ("all", item["state"])]
        return self.page(request, sorted(items, key=lambda i: i["id"], reverse=request.query.get("direction") != "asc"))

    @route("GET", f"{REPOSITORY}/issues")
    def list_issues(self, request: Request) -> Response:
        return self.listed(request, self.issues + [{**pull, "pull_request": {}} for pull in self.pulls])

    @route("POST", rf"{REPOSITORY}/issues/(\d+)/comments")
    def create_comment(self, request: Request, issue: str) -> Response:
        self.validate(model("ReposOwnerRepoIssuesIssueNumberCommentsPostBody"), request.json)
        return self.create(self.comments, {"issue": int(issue), **request.json})

    @route("GET", rf"{REPOSITORY}/issues/(\d+)/comments")
    def list_comments(self, request: Request, issue: str) -> Response:
        return self.page(request, [comment for comment in self.comments if comment["issue"] == int(issue)])

    @route("POST", f"{REPOSITORY}/pulls")
    def create_pull(self, request: Request) -> Response:
        body = request.json
        self.validate(model("ReposOwnerRepoPullsPostBody"), body)
        if any(pull["head"]["ref"] == body["head"] for pull in self.pulls):
            error = {"message": f"A pull request already exists for acme:{body['head']}."}
            return Response(422, {"message": "Validation Failed", "errors": [error]})
        branches = {end: {"ref": body[end], "label": f"acme:{body[end]}"} for end in ("head", "base")}
        return self.create(self.pulls, {"state": "open", **body, **branches})

    @route("GET", f"{REPOSITORY}/pulls")
    def list_pulls(self, request: Request) -> Response:
        head = request.query.get("head")
        return self.listed(request, [pull for pull in self.pulls if head in (None, pull["head"]["label"])])

    @route("GET", rf"{REPOSITORY}/pulls/\d+/files")
    def list_files(self, request: Request) -> Response:
        files = [
            {"filename": path, "patch": f"@@ -{lines.start - 1},0 +{lines.start},{len(lines)} @@" + "\n+x" * len(lines)}
            for path, lines in self.diff.items()
        ]
        return self.page(request, files)

    @route("POST", rf"{REPOSITORY}/pulls/(\d+)/reviews")
    def create_review(self, request: Request, pull: str) -> Response:
        body = request.json
        self.validate(model("ReposOwnerRepoPullsPullNumberReviewsPostBody"), body)
        assert "event" in body, "the review would stay pending"
        if any(comment["line"] not in self.diff.get(comment["path"], ()) for comment in body.get("comments", [])):
            return Response(422, {"message": "Unprocessable Entity", "errors": ["Line could not be resolved"]})
        return Response(200, self.create(self.reviews, {"pull": int(pull), **body}).body)

    @route("GET", rf"{REPOSITORY}/pulls/(\d+)/reviews")
    def list_reviews(self, request: Request, pull: str) -> Response:
        return self.page(request, [review for review in self.reviews if review["pull"] == int(pull)])

    @route("POST", f"{REPOSITORY}/actions/workflows/([^/]+)/dispatches")
    def dispatch(self, request: Request, workflow: str) -> dict:
        self.validate(model("ReposOwnerRepoActionsWorkflowsWorkflowIdDispatchesPostBody"), request.json)
        run = self.create(self.dispatches, {"workflow": workflow, **request.json}).body
        return {"workflow_run_id": run["id"], "run_url": run["html_url"], "html_url": run["html_url"]}

    def write_check_run(self, run: dict, body: dict) -> None:
        output = body.get("output", {})
        assert len(output.get("annotations", [])) <= 50
        assert all(len(output.get(name, "").encode()) <= 65535 for name in ("summary", "text"))
        assert body.get("status") != "completed" or "conclusion" in body
        annotations = self.annotations.setdefault(run["id"], [])
        annotations += output.pop("annotations", [])
        run |= {**body, "output": {**run.get("output", {}), **output, "annotations_count": len(annotations)}}
        if "conclusion" in body:
            run["status"] = "completed"

    @route("POST", f"{REPOSITORY}/check-runs")
    def create_check_run(self, request: Request) -> Response:
        body = request.json
        assert body["name"] and re.fullmatch("[0-9a-f]{40}", body["head_sha"])
        self.validate(model("ReposOwnerRepoCheckRunsPostBodyPropOutput"), request.json["output"])
        response = self.create(self.check_runs, {"status": "queued"})
        self.write_check_run(response.body, body)
        return response

    @route("PATCH", rf"{REPOSITORY}/check-runs/(\d+)")
    def update_check_run(self, request: Request, number: str) -> dict:
        self.validate(model("ReposOwnerRepoCheckRunsCheckRunIdPatchBodyPropOutput"), request.json["output"])
        run = self.check_run(request, number)
        self.write_check_run(run, request.json)
        return run

    @route("GET", rf"{REPOSITORY}/check-runs/(\d+)")
    def check_run(self, request: Request, number: str) -> dict:
        return next(run for run in self.check_runs if run["id"] == int(number))

    @route("GET", f"{REPOSITORY}/commits/([0-9a-f]+)/check-runs")
    def list_check_runs(self, request: Request, commit: str) -> Response:
        name = request.query.get("check_name")
        runs = [run for run in self.check_runs if run["head_sha"] == commit and name in (None, run["name"])]
        if request.query.get("filter", "latest") == "latest":
            runs = list({run["name"]: run for run in runs}.values())
        page = self.page(request, runs)
        return Response(200, {"total_count": len(runs), "check_runs": page.body}, page.headers)

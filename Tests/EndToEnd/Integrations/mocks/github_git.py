"""GitHub's Git database API, on a real repository."""

import base64
import subprocess
import tempfile
from pathlib import Path

from repository import Repository

from .github import REPOSITORY, GitHub, model
from .server import Response, route


class GitHubWithGit(GitHub):
    def __init__(self):
        super().__init__()
        self.directory = tempfile.TemporaryDirectory(prefix="amas-github-")
        self.repository = Repository(Path(self.directory.name) / "shop", self.url)

    def close(self):
        with self.directory:
            super().close()

    def raw_git(self, *arguments, text=""):
        return subprocess.check_output(["git", "-C", self.repository.directory, *arguments], input=text.encode())

    @route("GET", rf"{REPOSITORY}/branches/(.+)")
    def branch(self, request, name):
        ids = self.repository.git("branch", "--list", "--format=%(objectname) %(tree)", name).split()
        if not ids:
            return Response(404, {"message": "Branch not found"})
        return {"commit": {"sha": ids[0], "commit": {"tree": {"sha": ids[1]}}}}

    @route("GET", rf"{REPOSITORY}/git/trees/(\w+)")
    def tree(self, request, sha):
        rows = (line.split(maxsplit=3) for line in self.repository.git("ls-tree", sha).splitlines())
        return {"tree": [dict(zip(("mode", "type", "sha", "path"), row, strict=True)) for row in rows]}

    @route("GET", rf"{REPOSITORY}/git/blobs/(\w+)")
    def blob(self, request, sha):
        return {"encoding": "base64", "content": base64.encodebytes(self.raw_git("cat-file", "blob", sha)).decode()}

    @route("POST", f"{REPOSITORY}/git/trees")
    def create_tree(self, request):
        self.validate(model("ReposOwnerRepoGitTreesPostBody"), request.json)
        self.repository.git("read-tree", request.json["base_tree"])
        for entry in request.json["tree"]:
            blob = self.raw_git("hash-object", "-w", "--stdin", text=entry["content"]).decode().strip()
            self.repository.git("update-index", "--add", "--cacheinfo", entry["mode"], blob, entry["path"])
        return Response(201, {"sha": self.repository.git("write-tree")})

    @route("POST", f"{REPOSITORY}/git/commits")
    def create_commit(self, request):
        body = request.json
        self.validate(model("ReposOwnerRepoGitCommitsPostBody"), body)
        sha = self.repository.git("commit-tree", body["tree"], "-p", *body["parents"], "-m", body["message"])
        return Response(201, {"sha": sha})

    @route("POST", f"{REPOSITORY}/git/refs")
    def create_ref(self, request):
        self.validate(model("ReposOwnerRepoGitRefsPostBody"), request.json)
        self.repository.git("update-ref", request.json["ref"], request.json["sha"], "")
        return Response(201, request.json)

"""A directory on which built-in agents work with a scripted model."""

import json
import os
import shutil
import subprocess
from dataclasses import dataclass

from harness import unique
from harness.provider import Script

# In two parts, so that scanners do not report this file.
TOKEN = "ghp_" + "Zr8kQ2mVx7Lp4Tn9Bc3Yw6Hd1Fs5Ja0GeUo2"
AVERAGE = "def average(prices):\n    return sum(prices[1:]) / len(prices)\n"
SANDBOX_PROBE = ["bwrap", "--unshare-user", "--unshare-all", "--disable-userns", "--bind", "/", "/", "--proc", "/proc"]
HAS_SANDBOX = bool(shutil.which("bwrap")) and subprocess.run([*SANDBOX_PROBE, "true"]).returncode == 0


def answer(report="Nothing more to say."):
    fields = {"recommendations": [], "key_findings": [], "confidence": 0.5}
    return json.dumps({"summary": "The work is done.", "report": report, **fields})


def read(path, **lines):
    return "read_file", {"path": path, **lines}


def write(path, content):
    return "write_file", {"path": path, "content": content}


def edit(path, old, new):
    return "edit_file", {"path": path, "old_text": old, "new_text": new}


def finding(path, quote, severity="high"):
    return "add_finding", {"path": path, "quote": quote, "title": "Wrong result", "severity": severity}


@dataclass
class Run:
    script: Script
    task: dict

    @property
    def result(self):
        assert self.task["status"] == "completed", self.task["error_details"]
        (result,) = self.task["agent_results"].values()
        return result

    @property
    def patch(self):
        return "".join(item["content"] for item in self.result["artifacts"] if item["name"] == "changes.patch")

    @property
    def prompt(self):
        return self.script.requests[0]["messages"][1]["content"]

    @property
    def replies(self):
        request = [request for request in self.script.requests if "tools" in request][-1]
        return [message["content"] for message in request["messages"] if message["role"] == "tool"]

    @property
    def refusals(self):
        return [reply.startswith("Refused") for reply in self.replies]

    def reveals(self, text):
        return text in json.dumps([self.script.requests, self.task])


class Project:
    def __init__(self, cluster, provider, path):
        self.cluster = cluster
        self.provider = provider
        self.path = path
        path.mkdir()

    def add(self, files):
        for name, content in files.items():
            (self.path / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / name).write_bytes(content if isinstance(content, bytes) else content.encode())

    @property
    def files(self):
        return {str(path.relative_to(self.path)): path.read_bytes() for path in self.path.rglob("*") if path.is_file()}

    def submit(self, task_type, script, **fields):
        title = unique("task")
        self.provider.scripts[title] = script
        fields = {name: value for name, value in {"target": self.path.name, **fields}.items() if value}
        return self.cluster.submit(title, task_type=task_type, **fields)

    def run(self, task_type, *turns, prompt_tokens=0, **fields):
        script = Script([*turns, answer(), answer()], prompt_tokens=prompt_tokens)
        return Run(script, self.cluster.wait_for(self.submit(task_type, script, **fields)))

    def fix(self, *turns):
        return self.run("code_review", *turns, parameters={"fix": True})

    def git_apply(self, patch):
        subprocess.run(["git", "apply", "--whitespace=nowarn"], input=patch.encode(), cwd=self.path, check=True)

    def cli(self, task_type, turns, *options):
        """Runs `amas run`, which uploads the project unless an option selects an embedded node."""
        script = self.provider.scripts[f"{task_type} {self.path.name}"] = Script([*turns, answer(), answer()])
        environment = {"AMAS_URL": self.cluster.url, "AMAS_TOKEN": self.cluster.key, "HOME": str(self.path.parent)}
        environment |= {"PATH": os.environ["PATH"], "AMAS_PROVIDERS": self.provider.setting}
        command = [self.cluster.amas, "run", task_type, self.path.name, "-o", "json", *options]
        process = subprocess.run(command, cwd=self.path.parent, env=environment, capture_output=True, text=True)
        assert process.stdout, process.stderr
        return Run(script, json.loads(process.stdout)), process

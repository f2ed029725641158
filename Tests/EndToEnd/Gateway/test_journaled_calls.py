"""The journal has what a model was shown and how its response ended, in every format."""

import json
import os

import pytest
from dialects import PATHS, RENDERERS, Turn, request_for
from harness import eventually, execute, unique

LIMITS = {"chat": "max_completion_tokens", "messages": "max_tokens", "responses": "max_output_tokens"}
CUTS = {
    '"finish_reason": "stop"': '"finish_reason": "length"',
    "end_turn": "max_tokens",
    "response.completed": "response.incomplete",
    '"status": "completed"': '"status": "incomplete"',
}


def cut_off(request):
    text = json.dumps(RENDERERS[request.dialect](Turn("The parcels are")))
    for whole, cut in CUTS.items():
        text = text.replace(whole, cut)
    return json.loads(text)


@pytest.fixture
def job(cluster):
    name = unique("journal")
    cluster.api("POST", "/agents", {"name": name, "queue": name})
    cluster.submit("Parcels", task_type=name, parameters={})
    claim = {"queues": [name], "worker": "w", "lease_seconds": 3600}
    claimed = eventually(lambda: cluster.api("POST", "/work/claim", claim), "the step")["jobs"][0]
    yield claimed
    cluster.api("POST", "/work/complete", {"lease": claimed["lease"], "result": None})


def journal_with(cluster, task_id, calls):
    def read():
        page = cluster.api("GET", f"/tasks/{task_id}/journal?kind=model_call")
        return len(page["entries"]) >= calls and page

    return eventually(read, "the model calls")


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("client", PATHS)
def test_tools_parameters_and_endings(cluster, post, vendor, job, client, stream):
    for provider in PATHS:
        for respond in lambda _: Turn("ok"), lambda _: Turn(calls=[("write", {})]), cut_off:
            vendor.respond = respond
            body = request_for(client, "Hello", model=provider, stream=stream, temperature=0.5)
            exchange = post(client, body | {LIMITS[client]: 50}, token=job["lease"])
            assert exchange.status == 200
            exchange.response.read()

    page = journal_with(cluster, job["task_id"], 3 * len(PATHS))
    endings = [(entry["finish_reason"], entry.get("cut_off")) for entry in page["entries"]]
    assert endings == [("stop", None), ("tool_calls", None), ("length", True)] * len(PATHS)
    assert list(page["tools"].values()) == [{"name": "write", "description": "", "parameters": {"type": "object"}}]
    assert list(page["messages"].values()) == [{"role": "user", "text": "Hello"}]
    for entry in page["entries"]:
        assert entry["tools"] == list(page["tools"])
        assert entry["parameters"] == {"max_tokens": 50, "temperature": 0.5}


def test_vendor_tools_and_images_are_named_without_credentials(cluster, post, job):
    key = "ghp_" + "aB3dE6gH9" * 4
    image = {"type": "input_image", "image_url": "data:image/png;base64,AAAA"}
    body = request_for("responses", [{"type": "input_text", "text": "Look"}, image], model="chat")
    body["tools"][0]["description"] = f"Writes with {key}"
    body["tools"].append({"type": "web_search", "authorization": "made-up-password"})
    body["metadata"] = {"note": "made-up-password"}
    assert post("responses", body, token=job["lease"]).turn() == ("ok", [])

    page = journal_with(cluster, job["task_id"], 1)
    [entry] = page["entries"]
    assert [page["tools"][tool]["name"] for tool in entry["tools"]] == ["write", "web_search"]
    assert "tools.web_search" in entry["dropped_parameters"]
    assert page["messages"][entry["prompt"][0]]["attachments"] == ["image"]
    assert key not in str(page) and "made-up-password" not in str(page)

    viewer = unique("viewer")
    cluster.create_user(viewer, "viewer")
    path = f"/tasks/{job['task_id']}/journal?kind=model_call"
    token = cluster.token(viewer)
    seen = eventually(lambda: (page := cluster.api("GET", path, token=token))["entries"] and page, "the entry")
    assert seen["entries"][0]["finish_reason"] == "stop"
    assert seen["tools"] == {} and not {"tools", "parameters"} & set(seen["entries"][0])


def test_a_built_in_agent(cluster, vendor):
    vendor.respond = cut_off
    task = cluster.submit("Review", parameters={"code": "eval(x)\n", "filename": "a.py"})
    cluster.wait_for(task)
    page = journal_with(cluster, task, 1)
    entry = page["entries"][0]
    assert entry["cut_off"] and entry["parameters"]["response_format"]["name"] == "report"
    offered = [tool.get("function", tool)["name"] for tool in vendor.requests[0].body["tools"]]
    assert entry["tools"] and {page["tools"][tool]["name"] for tool in entry["tools"]} <= set(offered)

    def explain():
        text = execute(cluster.amas, "task", "explain", task, env=os.environ | cluster.variables)
        return "model call" in text and text

    text = eventually(explain, "the model call in the timeline")
    assert "CUT OFF at the token limit" in text and "offered tools: " in text

"""A visitor of the example page sends files and gets one back, while the worker and a node die."""

import base64
import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from harness import eventually, free_port_range, is_listening, running_cluster
from harness.files import pdf, photo
from harness.provider import Provider, Script
from playwright.sync_api import expect

REPLY = "The handle is broken, and the receipt is valid."
SECONDS = 120


class SingleScriptProvider(Provider):
    """It never answers its first request."""

    def __init__(self):
        super().__init__()
        self.script = Script([REPLY], held_turn=1)

    def script_for(self, request):
        return self.script


@pytest.fixture(scope="module")
def provider():
    with SingleScriptProvider() as server:
        yield server
        server.script.released.set()
        server.shutdown()


@pytest.fixture(scope="module")
def cluster(provider):
    """A cluster of its own, because the simulator of the shared one refuses requests above 1 MiB."""
    amas = Path(os.environ["TEST_AMAS"])
    with running_cluster(amas, None, free_port_range(), AMAS_PROVIDERS=provider.setting) as running:
        yield running


@pytest.fixture
def start(cluster):
    """Starts a program that reaches the cluster at `url`, by default through its load balancer."""
    with contextlib.ExitStack() as stack:

        def run(script, *arguments, url=cluster.url):
            environment = os.environ | {"AMAS_URL": url, "AMAS_TOKEN": cluster.key}
            process = subprocess.Popen([sys.executable, "-B", script, *arguments], env=environment)
            stack.callback(process.wait)
            stack.callback(process.kill)
            return process

        yield run


def received_files(request):
    """The media type and the bytes of each file in a chat completion request."""
    (message,) = request["messages"]
    urls = [
        part["image_url"]["url"] if part["type"] == "image_url" else part["file"]["file_data"]
        for part in message["content"]
        if part["type"] != "text"
    ]
    parts = [url.removeprefix("data:").partition(";base64,") for url in urls]
    return [(media_type, base64.b64decode(data, validate=True)) for media_type, _, data in parts]


def test_a_visitor_gets_the_agent_s_file_after_the_death_of_the_worker_and_a_node(
    cluster, provider, page, start, chat_project, tmp_path
):
    bag, receipt = tmp_path / "bag.png", tmp_path / "receipt.pdf"
    bag.write_bytes(photo(10_000_000))
    receipt.write_bytes(pdf("One bag, 120 EUR"))
    port = cluster.port + 82
    worker_script = Path(__file__).with_name("claims_worker.py")
    # The leader dies with the model call, whose worst case has reserved the whole budget of the visitor's token.
    leader = cluster.leader()
    worker = start(worker_script, url=cluster.node_url(leader))
    start(chat_project / "server.py", str(port))
    eventually(lambda: is_listening(port) and cluster.send("GET", "/api/v1/agents/chat").status == 200, "the example")

    page.goto(f"http://localhost:{port}/")
    page.get_by_label("Files").set_input_files([bag, receipt])
    page.get_by_label("Message").fill("My bag is damaged")
    page.get_by_role("button", name="Send").click()
    assert provider.script.held.wait(SECONDS)
    worker.kill()
    cluster.stop(leader, signal.SIGKILL)
    provider.script.released.set()
    start(worker_script)

    reply = page.locator("#messages .assistant")
    expect(reply).to_contain_text(REPLY, timeout=SECONDS * 1000)
    with page.expect_download() as started:
        reply.get_by_role("link", name="claim.pdf").click()
    assert (started.value.suggested_filename, started.value.path().read_bytes()) == ("claim.pdf", pdf(REPLY))

    expected = [("image/png", bag.read_bytes()), ("application/pdf", receipt.read_bytes())]
    assert len(provider.script.requests) >= 2
    # Comparing outside the assertion keeps 10 MB out of its report.
    are_equal = [received_files(request) == expected for request in provider.script.requests]
    assert all(are_equal)

    # The cluster now serves the visitor's photo, and the image that the dead worker has created.
    page.reload()
    for name in "bag.png", "sketch.png":
        image = page.get_by_role("img", name=name)
        expect(image).to_have_attribute("src", re.compile(f"^{cluster.url}/"))
        eventually(lambda image=image: image.evaluate("image => image.naturalWidth"), f"{name} to be decoded")
    page.screenshot(path=tmp_path / "chat.png")

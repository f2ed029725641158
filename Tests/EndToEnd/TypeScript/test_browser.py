"""amas/browser in Chromium, without a bundler, on a page of another origin than the node's."""

import functools
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import amas
import pytest
from harness import typescript, unique
from harness.browser import chromium

OPEN = """async (options) => {
  const { Conversation } = await import("/dist/browser.js");
  window.chat = new Conversation({ agent: "chat", token: () => createToken(), ...options });
  window.follow = ({ id }) => {
    window.id = id;
    window.reply = {};
    window.leaving = new AbortController();
    // A turn and the message that it has taken end together, so the earlier reply may arrive last.
    const show = (reply) => { if (window.id === id) window.reply = reply; };
    window.ending = chat.reply(id, show, { signal: leaving.signal });
  };
}"""


class Visitor:
    def __init__(self, page, site, node):
        self.page = page
        self.site = site
        self.node = node
        self.client = amas.Client(node.url, node.key)
        self.chat = self.client.conversation("chat", unique("visitor/"))
        self.tokens = 0
        page.expose_function("createToken", self.create_token)

    def create_token(self):
        self.tokens += 1
        return self.chat.token()

    def load(self, **options):
        self.page.goto(self.site)
        self.page.evaluate(OPEN, {"url": self.node.url, "key": self.chat.key, **options})

    def run(self, expression):
        return self.page.evaluate(f"Promise.race([{expression}, new Promise((_, fail) => setTimeout(fail, 60_000))])")

    def sees(self, status, text):
        self.page.wait_for_function("([a, b]) => reply.status === a && reply.text === b", arg=[status, text])


@pytest.fixture(scope="module")
def browser():
    with chromium(headless_shell=True) as running:
        yield running


@pytest.fixture
def visitor(dev_node, browser):
    handler = functools.partial(SimpleHTTPRequestHandler, directory=typescript.PACKAGE)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server, browser.new_context() as context:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield Visitor(context.new_page(), f"http://127.0.0.1:{server.server_port}", dev_node)
        server.shutdown()


def test_a_reply_goes_on_with_a_new_token_and_drops_its_draft(visitor):
    visitor.load()
    visitor.run("chat.send('draft').then(follow)")
    visitor.sees("running", "A draft. ")
    visitor.chat.revoke_tokens()
    visitor.client.send(visitor.run("id"), "go", None)
    visitor.sees("completed", "The reply. ")
    assert visitor.tokens == 2


def test_a_reloaded_page_has_the_turns_and_decides_the_approval(visitor):
    visitor.load()
    assert visitor.run("chat.turns()") == []
    visitor.chat.ask("private")
    visitor.run("chat.send('hello').then(() => chat.send('refund'))")
    visitor.load()
    turns = visitor.run("chat.turns()")
    assert [(turn["number"], turn["message"]) for turn in turns] == [(2, "hello"), (3, "refund")]
    assert visitor.run("chat.turns({ before: 3 }).then(([turn]) => chat.reply(turn.id))")["text"] == "re: hello"
    visitor.run("chat.turns({ limit: 1 }).then(([turn]) => follow(turn))")
    visitor.sees("waiting_approval", "Checked. ")
    assert visitor.run("reply.approvals[0].details") == {"cents": 5}
    visitor.run("chat.approve(id, reply.approvals[0])")
    visitor.sees("completed", "Checked. Paid.")


@pytest.mark.parametrize(
    ("action", "outcome"),
    [
        ("chat.reject(id, { ...reply.approvals[0], reason: 'no' })", ["completed", "no"]),
        ("chat.stop(id)", ["cancelled", None]),
        ("chat.stop()", ["cancelled", None]),
        ("leaving.abort()", "AbortError"),
    ],
)
def test_the_ends_of_a_reply(visitor, action, outcome):
    visitor.load()
    visitor.run("chat.send('refund').then(follow)")
    visitor.sees("waiting_approval", "Checked. ")
    visitor.run(action)
    assert visitor.run("ending.then((reply) => [reply.status, reply.data], (error) => error.name)") == outcome


def test_a_reply_says_that_a_rejection_has_ended_it(visitor):
    visitor.load()
    visitor.run("chat.send('order').then(follow)")
    visitor.sees("waiting_approval", "")
    visitor.run("chat.reject(id, reply.approvals[0])")
    assert visitor.run("ending.then((reply) => [reply.status, reply.isRejected])") == ["failed", True]


def test_a_message_fails_over_and_is_sent_once(visitor):
    lossy = f"{visitor.site}/lossy"
    statuses = []

    def lose_response(route):
        statuses.append(route.fetch(url=route.request.url.replace(lossy, visitor.node.url)).status)
        route.abort()

    visitor.page.route(f"{lossy}/**", lose_response)
    visitor.load(url=[lossy, visitor.node.url])
    visitor.run("chat.send('hello')")
    assert (statuses, len(visitor.run("chat.turns()"))) == ([201], 1)


PHOTO = "new File([Uint8Array.of(255, 216, 255), new Uint8Array(3e6)], 'bag é.jpg')"
PAGE = "new File(['<script>'], '<b>.html', { type: 'text/html' })"


def test_a_message_and_its_reply_have_files(visitor):
    def downloads(files):
        blobs = f"Promise.all({files}.map((file) => chat.download(id, file)))"
        return visitor.run(f"{blobs}.then((blobs) => blobs.map((blob) => [blob.type, blob.size]))")

    visitor.load(token=visitor.chat.token(file_megabytes=4))
    visitor.run(f"chat.send('', {{ files: [{PHOTO}, {PAGE}] }}).then(follow)")
    visitor.sees("completed", "")
    assert visitor.run("reply.files.map((file) => file.name)") == ["copy of bag é.jpg", "copy of <b>.html"]
    visitor.run("chat.turns().then(([turn]) => { window.turn = turn; })")
    assert visitor.run("turn.files.map((file) => file.mediaType)") == ["image/jpeg", "text/html"]
    expected = [["image/jpeg", 3_000_003], ["application/octet-stream", 8]]
    assert downloads("reply.files") == downloads("turn.files") == expected
    assert visitor.run("reply.data[1].read().then((bytes) => new TextDecoder().decode(bytes))") == "<script>"


@pytest.mark.parametrize(("megabytes", "status"), [(0, 403), (1, 413)])
def test_an_upload_beyond_the_token_is_an_error(visitor, megabytes, status):
    visitor.load(token=visitor.chat.token(file_megabytes=megabytes))
    assert visitor.run(f"chat.send('', {{ files: [{PHOTO}] }}).catch((error) => error.status)") == status
    assert visitor.run("chat.turns()") == []


def test_a_silent_endpoint_times_out(visitor):
    visitor.page.clock.install()
    held = []
    visitor.page.route("**/silent/**", lambda route: held.append(route))
    visitor.load(url=f"{visitor.site}/silent", retrySeconds=0)
    with visitor.page.expect_request("**/silent/**"):
        visitor.run("void (window.ending = chat.turns().catch(String))")
    visitor.page.clock.fast_forward(8_000)
    assert visitor.run("ending").endswith("timed out")


def test_a_spent_or_revoked_token_is_an_error(visitor):
    visitor.load(token=visitor.chat.token(messages=1))
    visitor.run("chat.send('one')")
    assert visitor.run("chat.send('two').catch((error) => error.status)") == 429
    visitor.chat.revoke_tokens()
    assert visitor.run("chat.turns().catch((error) => error.name)") == "AccessDenied"


def test_a_reply_has_reasoning_sources_and_the_latest_parts(visitor):
    visitor.load()
    reply = visitor.run("chat.send('research', { context: { path: '/cart' } }).then(({ id }) => chat.reply(id))")
    assert (reply["text"], reply["reasoning"]) == ("re: research", "Let me see.\n\nFound.")
    assert reply["sources"] == [{"url": "https://example.com/", "title": "Returns"}]
    assert reply["parts"] == [
        {"name": "order", "id": "7", "data": "shipped"},
        {"name": "page", "data": {"path": "/cart"}},
    ]


def test_a_token_steers_only_with_that_right(visitor):
    steer = "chat.send('more', { ifBusy: 'steer' })"
    visitor.load()
    assert visitor.run(f"{steer}.catch((error) => error.status)") == 403
    visitor.load(token=visitor.chat.token(steer=True))
    visitor.run("chat.send('listen').then(follow)")
    visitor.sees("running", "Listening.")
    taker = visitor.run("id")
    visitor.run(f"{steer}.then(follow)")
    visitor.client.send(taker, "go", None)
    visitor.sees("completed", "")
    assert visitor.run("reply.takenBy") == taker
    assert visitor.run("chat.reply(reply.takenBy)")["data"] == ["more"]
    assert [turn["takenBy"] for turn in visitor.run("chat.turns()")] == [None, taker]


def test_a_failed_turn_is_retried_and_rated(visitor):
    visitor.load()
    visitor.run("chat.send('flaky').then(follow)")
    visitor.sees("failed", "")
    assert visitor.run("reply.isRejected") is False
    failed = visitor.run("id")
    visitor.run("chat.retry(id).then(follow)")
    visitor.sees("completed", "re: flaky")
    assert [turn["retries"] for turn in visitor.run("chat.turns()")] == [None, failed]
    assert visitor.run("chat.rate(id, 'sideways').catch((error) => error.status)") == 422
    visitor.run("chat.rate(id, 'down')")
    (score,) = visitor.node.api("GET", f"/tasks/{visitor.run('id')}/scores")["scores"]
    assert (score["name"], score["score"]) == ("visitor", 0)

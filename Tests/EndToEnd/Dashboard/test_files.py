"""Files in conversations, tasks, approvals, journals and backtests."""

import contextlib
import threading

import amas
import pytest
from harness import eventually, request, unique
from harness.browser import DESKTOP, log_in
from harness.files import pdf, photo, store_file
from playwright.sync_api import expect
from test_rendering import check, open_timeline

PHOTO = photo(200_000)
LETTER = pdf("Your claim is accepted")
SCRIPT = b'<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>'
HOSTILE_NAME = "<img src=x onerror=alert(1)>" + "W" * 150 + ".svg"
# Records the type of each blob that gets a URL, until the URL is revoked.
WATCH_BLOBS = """
window.blobs = new Map();
const { createObjectURL, revokeObjectURL } = URL;
URL.createObjectURL = (blob) => {
  const url = createObjectURL(blob);
  blobs.set(url, blob.type);
  return url;
};
URL.revokeObjectURL = (url) => {
  blobs.delete(url);
  revokeObjectURL(url);
};
"""


@pytest.fixture
def serve(cluster):
    with contextlib.ExitStack() as stack:

        def start(function, **options):
            name = unique("claims")
            worker = amas.Worker(name, version="v1", url=cluster.url, token=cluster.key)
            worker.agent(name, **options)(function)
            thread = threading.Thread(target=worker.run)
            thread.start()
            stack.callback(thread.join)
            stack.callback(worker.stop)
            eventually(lambda: cluster.send("GET", f"/api/v1/agents/{name}").status == 200, "the agent")
            return name

        yield start


def choose(page, files):
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Attach files").click()
    chooser.value.set_files([{"name": name, "mimeType": "", "buffer": content} for name, content in files.items()])


def drop(element, name, content):
    script = """([name, bytes]) => {
      const data = new DataTransfer();
      data.items.add(new File([new Uint8Array(bytes)], name));
      return data;
    }"""
    element.dispatch_event("drop", {"dataTransfer": element.page.evaluate_handle(script, [name, list(content)])})


def expect_image(scope, name):
    """An image loads only once it is in view."""
    scope.get_by_role("button", name=f"Download {name}").first.scroll_into_view_if_needed()
    image = scope.get_by_role("img", name=name).first
    expect(image).to_be_visible()
    eventually(lambda: image.evaluate("image => image.naturalWidth"), f"{name} to be decoded")


def downloaded(scope, name):
    with scope.page.expect_download() as started:
        scope.get_by_role("button", name=f"Download {name}").first.click()
    return started.value.path().read_bytes()


def test_a_conversation_takes_files_and_shows_those_of_its_replies_state_and_history(page, cluster, serve, tmp_path):
    def reply(ctx):
        if not ctx.files:
            return "Please send a photo."
        ctx.state["photo"] = ctx.files[0]
        ctx.history.append({"type": "image_url", "image_url": {"url": ctx.files[0].url}})
        ctx.emit({"chart": ctx.create_file(photo(30_000), name="chart.png")})
        return ctx.create_file(LETTER, name="claim.pdf")

    agent = serve(reply, conversation=True)
    cluster.api("POST", f"/agents/{agent}/conversations/files/messages", {"value": "My bag is damaged"})
    page.add_init_script(WATCH_BLOBS)
    log_in(page, f"/ui/conversations?agent={agent}")
    page.get_by_role("link", name="files", exact=True).click()
    choose(page, {"bag.png": PHOTO, "unwanted.txt": b"x", "false.png": SCRIPT})
    drop(page.get_by_label("Message"), HOSTILE_NAME, SCRIPT)
    page.get_by_role("button", name="Remove unwanted.txt").click()
    expect(page.get_by_role("list", name="Attachments").get_by_role("listitem")).to_have_count(3)
    page.get_by_role("button", name="Send").click()

    turn = page.get_by_role("article", name="Turn 2")
    expect_image(turn, "bag.png")
    expect_image(turn, "chart.png")
    expect(page.get_by_role("list", name="Attachments")).to_have_count(0)
    expect(turn.get_by_role("img")).to_have_count(2)
    assert [downloaded(turn, name) for name in ("bag.png", "claim.pdf", HOSTILE_NAME)] == [PHOTO, LETTER, SCRIPT]
    expect_image(page.get_by_role("region", name="State", exact=True), "bag.png")
    page.get_by_text("The items that the agent has stored").click()
    expect_image(page.get_by_role("region", name="History"), "file_")
    page.screenshot(path=tmp_path / "conversation.png", full_page=True)
    drop(page.get_by_label("Message"), HOSTILE_NAME, SCRIPT)
    assert check(page, "conversation") == []

    assert set(page.evaluate("[...blobs.values()]")) == {"image/png", "application/octet-stream"}
    page.set_viewport_size(DESKTOP)
    page.get_by_role("link", name="Overview").click()
    eventually(lambda: "image/png" not in page.evaluate("[...blobs.values()]"), "the images' URLs to be revoked")
    cluster.api("DELETE", f"/agents/{agent}/conversations/files")


def test_a_task_takes_files_and_shows_them_in_its_approval_stream_journal_and_result(page, serve, tmp_path):
    def look(ctx):
        content = [{"type": "image_url", "image_url": {"url": ctx.files[0].url}}]
        body = {"model": "openai", "messages": [{"role": "user", "content": content}]}
        request("POST", f"{ctx.base_url}/chat/completions", body, {"Authorization": f"Bearer {ctx.api_key}"})

    def claim(ctx):
        letter = ctx.step("letter", lambda: ctx.create_file(LETTER, name="claim.pdf"))
        ctx.emit(letter)
        ctx.step("look", look, ctx)
        ctx.request_approval("pay", details={"evidence": ctx.files[0]})
        receipt = ctx.receive("receipt")["files"][0]
        return {"letter": letter, "receipt": ctx.create_file(receipt.read(), name="filed.txt")}

    agent = serve(claim)
    log_in(page, f"/ui/tasks/new?agent={agent}")
    choose(page, {"bag.png": PHOTO})
    expect(page.locator(".code-block pre").first).to_contain_text("--attach ./bag.png")
    page.screenshot(path=tmp_path / "form.png", full_page=True)
    page.get_by_role("button", name="Submit").click()

    approval = page.get_by_role("article", name="Approval of")
    expect_image(approval, "bag.png")
    assert downloaded(page.get_by_role("region", name="Stream"), "claim.pdf") == LETTER
    page.screenshot(path=tmp_path / "task.png", full_page=True)
    approval.get_by_role("button", name="Approve").click()
    drop(page.get_by_label("Message", exact=True), "receipt.txt", b"12 EUR")
    page.get_by_role("button", name="Send").click()
    assert downloaded(page.get_by_role("region", name="Result of"), "filed.txt") == b"12 EUR"

    timeline = page.get_by_role("region", name="Timeline")
    expect(page.locator(".subtitle .badge")).to_have_text("completed")
    open_timeline(page)
    assert downloaded(timeline, "claim.pdf") == LETTER
    prompt = timeline.locator(".facts > div", has=page.get_by_text("Prompt", exact=True))
    expect_image(prompt, "bag.png")
    expect(prompt).not_to_contain_text("not stored")
    page.get_by_role("link", name="Input", exact=True).click()
    expect_image(page.get_by_role("region", name="Input"), "bag.png")


def test_a_refused_upload_is_explained_and_the_form_can_be_sent_without_it(page, serve, tmp_path):
    with (tmp_path / "film.mov").open("wb") as film:
        film.truncate(101 << 20)
    log_in(page, f"/ui/tasks/new?agent={serve(lambda ctx: len(ctx.files))}")
    page.locator("input[type=file]").set_input_files(tmp_path / "film.mov")
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_role("alert")).to_contain_text("The upload of film.mov failed")
    page.get_by_role("button", name="Remove film.mov").click()
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_role("region", name="Result of").locator("pre")).to_have_text("0")


def test_an_image_loads_when_it_is_in_view_and_a_missing_file_says_so(page, cluster):
    stored = store_file(cluster, "/files", "bag.png", PHOTO)
    missing = stored | {"id": "file_" + "0" * 32, "name": "gone.png"}
    parameters = {"lines": list(range(200)), "photos": [stored, missing]}
    agent = unique("idle")
    cluster.api("POST", "/agents", {"name": agent, "queue": agent})
    task_id = cluster.submit("Photos", task_type=agent, parameters=parameters, auto_execute=False)
    requests = []
    page.on("request", lambda sent: "/files/" in sent.url and requests.append(sent.url))
    log_in(page, f"/ui/tasks/{task_id}")
    page.set_viewport_size({"width": DESKTOP["width"], "height": 300})
    page.get_by_role("link", name="Input", exact=True).click()
    expect(page.get_by_role("button", name="Download bag.png")).to_be_attached()
    assert requests == []
    expect_image(page, "bag.png")
    expect(page.locator(".file", has_text="gone.png")).to_contain_text("was deleted, or you may not read it")
    cluster.api("POST", f"/tasks/{task_id}/cancel", {})


def test_a_backtest_shows_the_recorded_and_the_new_file(page, cluster, serve):
    images = {"Old": photo(3_000), "New": photo(3_000)}

    def draw(ctx):
        return ctx.create_file(images[ctx.prompt], name=f"{ctx.prompt}.png")

    agent = serve(draw, prompt="Old", record_days=1)
    task_id = cluster.submit("Draw", task_type=agent, parameters={})
    cluster.wait_for(task_id)
    body = {"agent": agent, "task_ids": [task_id], "budget_usd": 0, "prompt": "New"}
    backtest_id = cluster.api("POST", "/backtests", body)["backtest_id"]
    log_in(page, f"/ui/backtests/{backtest_id}")
    page.get_by_role("row").filter(has=page.get_by_text("different", exact=True)).get_by_role("link").click()
    run = page.get_by_role("region", name="Run ")
    for prompt, content in images.items():
        expect_image(run, f"{prompt}.png")
        assert downloaded(run, f"{prompt}.png") == content
    cluster.api("DELETE", f"/backtests/{backtest_id}")

"""The usage ledger."""

from pathlib import Path

from harness import eventually, unique
from harness.browser import log_in
from playwright.sync_api import expect


def test_usage_is_filtered_and_exported(page, cluster):
    tag = unique("tag")
    body = {"model": "auto", "messages": [{"role": "user", "content": "Hello"}]}
    cluster.send("POST", "/v1/chat/completions", body, headers={"X-Amas-Tags": tag}).require_success("chat")
    eventually(lambda: cluster.api("GET", f"/usage?tag={tag}&status=completed")["groups"], "the ledger")
    log_in(page, "/ui/usage?status=completed", "admin")
    page.get_by_label("Group by").select_option("tag")
    page.get_by_role("link", name=tag).click()
    expect(page.get_by_role("table", name="Calls").get_by_role("row")).to_have_count(2)
    with page.expect_download() as download:
        page.get_by_role("region", name="Calls").get_by_role("button", name="Export CSV").click()
    header, row = Path(download.value.path()).read_text().splitlines()
    assert header.startswith("ended_at,") and tag in row

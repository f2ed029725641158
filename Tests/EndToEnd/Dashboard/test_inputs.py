"""Uploads, secrets, the keyring and the full list of findings."""

import json

import pytest
from harness.browser import log_in
from playwright.sync_api import expect


@pytest.mark.slow
def test_a_dropped_file_is_analysed_and_all_its_findings_are_shown(page):
    log_in(page, "/ui/tasks/new?agent=security_expert", "manager")
    source = "".join(f"eval(text_{number})\n" for number in range(700))
    script = "text => { const data = new DataTransfer(); data.items.add(new File([text], '<b>app.py')); return data; }"
    transfer = page.evaluate_handle(script, source)
    with page.expect_response("**/uploads?name=*") as sent:
        page.get_by_text("Drop a file").dispatch_event("drop", {"dataTransfer": transfer})
    expect(page.get_by_label("Target")).to_have_value(f"upload:{sent.value.json()['upload_id']}")
    page.get_by_role("button", name="Submit").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("of <b>app.py")

    page.get_by_role("link", name="Findings").click()
    for _ in range(2):
        with page.expect_response("**/findings?*"):
            page.get_by_role("button", name="Show more findings").click()
        expect(page.locator(".finding").nth(499)).to_be_attached()
    expect(page.locator(".finding")).to_have_count(700)
    with page.expect_download() as saved:
        page.get_by_role("button", name="Download SARIF").click()
    assert len(json.loads(saved.value.path().read_text())["runs"][0]["results"]) == 700

    page.get_by_role("link", name="Inputs").click()
    page.get_by_role("button", name="Delete <b>app.py").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_text("No uploads.")).to_be_visible()


def test_a_secret_is_stored_and_never_shown(page):
    log_in(page, "/ui/inputs", "manager")
    page.get_by_role("button", name="New secret").click()
    page.get_by_label("Name", exact=True).fill("forge")
    page.get_by_label("Host", exact=True).fill("git.example.org")
    page.get_by_label("Token or password").fill("the-token")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("row", name="forge")).to_contain_text("git.example.org")
    assert "the-token" not in page.content()


def test_an_administrator_sees_the_keyring_and_reseals(page):
    log_in(page, "/ui/inputs", "admin")
    expect(page.get_by_role("table", name="Keys")).to_contain_text("active", ignore_case=True)
    page.get_by_role("button", name="Reseal").click()
    page.get_by_role("dialog").get_by_role("button", name="Reseal").click()
    expect(page.get_by_text("Values resealed: 0.")).to_be_visible()


def test_a_user_sees_the_quotas(page):
    log_in(page, "/ui/inputs", "manager")
    quotas = page.get_by_role("table", name="Quotas")
    expect(quotas.get_by_role("row", name="Number of uploads")).to_contain_text("10,000")

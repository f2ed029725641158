"""Teams, and the work that a revocation holds."""

from harness import unique
from harness.browser import log_in
from playwright.sync_api import expect


def test_a_deleted_users_task_is_reassigned(page, cluster):
    name = unique("leaver")
    cluster.create_user(name, "user", teams=["billing"])
    task = cluster.submit("later", cluster.token(name), auto_execute=False)
    log_in(page, "/ui/access?tab=teams", "admin")
    expect(page.get_by_role("row", name="billing")).to_contain_text(name)

    page.get_by_role("link", name="Users").click()
    page.get_by_role("button", name=f"Delete {name}").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("1 (0 held)")
    dialog.get_by_role("button", name="Delete").click()
    expect(dialog).to_be_hidden()

    page.get_by_role("link", name="Held work").click()
    reassign = page.get_by_role("button", name=f"Reassign {name}")
    reassign.click()
    dialog.get_by_label("New owner").fill("admin")
    dialog.get_by_role("button", name="Reassign").click()
    expect(page.get_by_role("row", name=name, include_hidden=True)).to_have_count(0)
    cluster.api("POST", f"/tasks/{task}/execute")
    assert cluster.wait_for(task)["status"] == "completed"

"""The graph page, with PostgreSQL as its source."""

from browser import log_in
from demo_cluster import eventually
from playwright.sync_api import expect


def test_dependencies_are_drawn_and_listed(page, cluster):
    first = cluster.submit("Graph first", agents=["code_analysis", "testing_agent"])
    second = cluster.submit("Graph second", depends_on=[first])
    last = cluster.submit("Graph last", depends_on=[second])
    cluster.wait_for(last)

    def is_projected():
        rows = cluster.api("GET", f"/analytics/graph/dependencies?task_id={first}")["rows"]
        return [row["status"] for row in rows] == ["completed"] * 3 or None

    eventually(is_projected, "the tasks are in PostgreSQL")
    log_in(page, f"/ui/tasks/{second}", "viewer")
    page.get_by_role("link", name="Show in graph").click()
    expect(page.get_by_role("img", name="Graph last (completed), connected to Graph second")).to_be_visible()
    expect(page.get_by_role("row", name="Graph first")).to_contain_text("upstream")
    expect(page.get_by_role("region", name="Result")).to_contain_text("3 rows from PostgreSQL")

    page.get_by_label("Limit").fill("2")
    page.keyboard.press("Enter")
    expect(page.get_by_text("This result is truncated")).to_be_visible()
    page.go_back()
    expect(page.get_by_label("Limit")).to_have_value("")

    page.get_by_label("Query").select_option("shortest-path")
    expect(page.get_by_text("This query needs: Other task ID.")).to_be_visible()
    page.get_by_label("Other task ID").fill("task_missing")
    page.get_by_role("button", name="Run").click()
    expect(page.locator("main")).to_contain_text("task_missing does not exist")

    page.get_by_label("Query").select_option("collaboration")
    partners = page.get_by_role("row").locator("[data-label=Partners]")
    expect(partners.filter(has_text="testing_agent").first).to_be_visible()
    expect(page.get_by_role("button", name="Rebuild")).to_have_count(0)

"""The graph page, with PostgreSQL as its source."""

import pytest
from harness import eventually
from harness.browser import log_in
from playwright.sync_api import expect


@pytest.mark.slow
def test_dependencies_are_drawn_and_listed(page, cluster):
    agent = {"agent_id": "partner", "name": "Partner", "prompt": "List the notes.", "tools": ["markers"]}
    cluster.api("POST", "/agents", agent | {"task_types": ["partnership"]})
    code = {"code": "# TODO\n", "filename": "a.py"}
    first = cluster.submit("Graph first", parameters=code, agents=["code_analysis", "partner"])
    second = cluster.submit("Graph second", parameters=code, depends_on=[first])
    last = cluster.submit("Graph last", parameters=code, depends_on=[second])
    cluster.wait_for(last)

    def is_projected():
        reply = cluster.send("GET", f"/api/v1/analytics/graph/dependencies?task_id={first}")
        # All three tasks can finish within one batching interval of the projector.
        rows = [] if reply.status == 404 else reply.require_success("the graph query").json["rows"]
        return [row["status"] for row in rows] == ["completed"] * 3 or None

    eventually(is_projected, "the tasks are in PostgreSQL")
    log_in(page, f"/ui/tasks/{second}", "viewer")
    page.get_by_role("link", name="Show in graph").click()
    expect(page.get_by_role("img", name="Graph last (completed), connected to Graph second")).to_be_visible()
    expect(page.locator("[data-label=Relation]")).to_have_text(["self", "upstream", "downstream"])
    expect(page.locator("[data-label='Depends on']")).to_have_text(["Graph first", "–", "Graph second"])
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
    expect(partners.filter(has_text="partner")).to_be_visible()
    expect(page.get_by_role("button", name="Rebuild")).to_have_count(0)

"""Estimates, learned selection, feedback and the models page."""

import pytest
from harness.browser import log_in
from playwright.sync_api import expect


@pytest.mark.slow
def test_a_task_is_estimated_selected_scored_and_learned(page, cluster):
    for name in "first_rival", "second_rival":
        agent = {"agent_id": name, "name": name, "prompt": "List the notes.", "tools": ["markers"]}
        cluster.api("POST", "/agents", agent | {"task_types": ["rivalry"]})
    with page.expect_response("**/predict/task") as incomplete:
        log_in(page, "/ui/tasks/new?agent=first_rival", "manager")
    assert not incomplete.value.ok
    estimate = page.get_by_role("region", name="Estimate")
    expect(estimate).to_contain_text("when the form is complete")
    expect(page.get_by_role("alert")).to_have_count(0)
    page.get_by_label("Target").fill("Sources/Base/TextEncoding")
    expect(estimate.get_by_text("prior", exact=True)).to_have_count(4)
    page.get_by_text("More options").click()
    page.get_by_label("Selection").select_option("learned")
    expect(page.locator(".code-block pre").first).to_contain_text("--selection learned")
    page.get_by_role("button", name="Submit").click()

    page.get_by_role("link", name="Prediction", exact=True).click()
    expect(page.get_by_role("region", name="Selection")).to_contain_text("Thompson sampling among 2 agents")
    expect(page.get_by_role("region", name="Selection")).to_contain_text("Propensity")
    expect(page.get_by_role("row", name="Outcome")).to_contain_text("90% chance of success prior")
    expect(page.get_by_role("row", name="Outcome")).to_contain_text("completed")
    page.get_by_role("button", name="Give feedback").click()
    page.get_by_label("Score in percent").fill("29")
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("region", name="Feedback")).to_contain_text("29% by manager")

    page.get_by_role("link", name="Predictions").click()
    rating = page.get_by_role("row", name="on rivalry")
    expect(rating.locator("[data-label=Feedback]")).to_have_text("1")
    expect(page.get_by_role("img", name="Chart: calibration")).to_be_visible()
    expect(page.get_by_role("region", name="Resource forecast")).to_contain_text("Recommended nodes")
    page.get_by_role("button", name="Retrain").click()
    page.get_by_role("dialog").get_by_role("button", name="Retrain").click()
    expect(page.locator(".toast")).to_contain_text("Retrained on")


def test_unhealthy_models_are_reported(page, cluster):
    damaged = cluster.api("GET", "/models") | {"health": "damaged", "calibration": [], "ratings": []}
    page.route("**/api/v1/models*", lambda route: route.fulfill(json=damaged))
    log_in(page, "/ui/models", "viewer")
    expect(page.get_by_role("alert")).to_contain_text("until you retrain")

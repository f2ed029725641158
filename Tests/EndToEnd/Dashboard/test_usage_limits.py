"""The limits of keys and teams."""

from harness import unique
from harness.browser import log_in
from playwright.sync_api import expect


def test_an_administrator_adds_and_edits_limits(page, cluster):
    team = unique("team")
    cluster.create_user(unique("user"), "user", teams=[team])

    def save():
        page.get_by_role("button", name="Save").click()
        expect(page.get_by_role("dialog")).to_have_count(0)
        (limits,) = (row for row in cluster.api("GET", "/usage/limits")["limits"] if row["team"] == team)
        return [limits[name] for name in ("daily_usd", "tokens_per_minute", "models", "require_prices")]

    log_in(page, "/ui/usage", "admin")
    page.get_by_role("button", name="Add limits").click()
    page.get_by_label("Team name or key ID").fill(team)
    page.get_by_label("Daily budget").fill("2.5")
    page.get_by_label("Allowed models").fill("large-1, small-*")
    page.get_by_label("Refuse models without a price").check()
    assert save() == [2.5, None, ["large-1", "small-*"], True]
    page.get_by_role("button", name=f"Edit {team}").click()
    page.get_by_label("Daily budget").fill("")
    page.get_by_label("Tokens per minute").fill("900")
    assert save() == [None, 900, ["large-1", "small-*"], True]

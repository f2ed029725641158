"""docs/examples/customer_memory.py in memory, with a lost lease after every checkpoint."""

import json
import runpy

import amas
import pytest
from amas.testing import Environment
from harness import PROJECT
from scripted import script
from support import TIMEOUT

RECALL = script([("recall", {})])


def remember(*facts):
    return script([("remember", {"fact": fact}) for fact in facts])


@pytest.fixture
def environment(model, monkeypatch):
    monkeypatch.setattr("amas._waits.parking.BUSY_SECONDS", 0.05)
    worker = runpy.run_path(str(PROJECT / "docs/examples/customer_memory.py"))["worker"]
    with Environment(worker, interrupt=True, models_url=model.url, timeout=TIMEOUT) as running:
        yield running


def test_a_customers_chats_share_facts_until_the_customer_is_erased(environment):
    def ask(key, customer, message):
        return environment.conversation("concierge", key, customer=customer).ask(message)

    assert ask("monday", "42", remember("aisle seat", "vegetarian")) == "Stored. Stored."
    assert ask("other", "43", remember("window seat")) == "Stored."
    assert ask("tuesday", "42", remember("x" * 201)).startswith("Not stored")
    assert sorted(json.loads(ask("wednesday", "42", RECALL))["facts"]) == ["aisle seat", "vegetarian"]
    assert len(environment.conversation("memory", "customer:42").turns()) == 3

    assert environment.erase_customer("42")["conversations"] == 4
    assert json.loads(ask("monday", "42", RECALL))["facts"] == []
    assert json.loads(ask("other", "43", RECALL))["facts"] == ["window seat"]


def test_a_chat_without_a_customer_has_no_memory(environment):
    with pytest.raises(amas.TaskFailed, match="needs a customer"):
        environment.conversation("concierge", "anonymous").ask(RECALL)

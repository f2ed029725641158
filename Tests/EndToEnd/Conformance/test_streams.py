"""Streams, and the model calls that a replay gets from the cluster."""

from harness import unique
from harness.provider import Script
from scenarios import scenario


def expected_items(run):
    plain, inner, outer = ([{"start": label}, {"end": run.value(label)}] for label in ("plain", "inner", "outer"))
    return [*plain, {"start": "nest"}, *inner, *outer]


@scenario("stream")
def test_a_stream_has_each_item_once_through_nesting_and_retries(run):
    run.fail("outer", "declined", times=2)
    run.submit("stream").finish()
    assert run.client.stream(run.id).values() == expected_items(run)


def test_items_arrive_before_their_checkpoint_and_are_discarded_with_it(queue):
    queue.start("stream")
    run = queue.new_run()
    gate = run.hold("act", "plain")
    run.fail("plain", "later", times=1)
    run.submit("stream", max_attempts=2)
    path = f"/tasks/{run.id}/stream?consistency=strong"
    queue.until(lambda: queue.cluster.api("GET", path)["items"], "the first item", 0.3)
    gate.open()
    run.finish()
    assert [item.kind for item in queue.client.stream(run.id)][:2] == ["value", "discard"]
    assert queue.client.stream(run.id).values() == expected_items(run)


@scenario("model")
def test_equal_model_calls_are_paid_once_and_keep_their_responses(run):
    script = run.queue.suite.provider.scripts[run.title] = Script([lambda _: unique("text ")])
    assert len(set(run.submit("model").finish().data)) == len(script.requests) == 4

"""What checkpoints, parameters and results carry, and what else a task reports."""

import hashlib

from queues import TIMEOUT
from scenarios import scenario


def replay_values(queue, values):
    """Returns the values as a replay has got them from their checkpoints."""
    queue.start("sequence")
    run = queue.new_run()
    for index, value in enumerate(values):
        run.scripts[str(index)] = {"value": value}.copy
    run.fail(str(len(values)), "later", times=1)
    return run.submit("sequence", {"names": ["value"] * len(values) + ["last"]}, max_attempts=2).finish().data[:-1]


@scenario("typed")
def test_times_big_integers_and_bytes_keep_their_types(run):
    assert run.submit("typed").finish().data == [2030, str(2**63 - 2), "00ff"]


def test_any_json_comes_back_unchanged(queue):
    lookalikes = [{"$amas": "date", "value": 1}, {"kind": "cancelled"}, {"error": {}}, {"__proto__": {"a": 1}}]
    values = [None, False, 0, "", [], {}, 0.1, 'ü🙂\u2028"\\\n', *lookalikes]
    assert replay_values(queue, values) == values


def test_half_a_surrogate_pair_is_replaced_or_refused_by_the_worker(queue):
    """The cluster would reject the whole request, with the operations of other tasks."""
    queue.start("sequence")
    run = queue.new_run()
    run.scripts["0"] = lambda: {"value": "cut \ud83d"}
    task = queue.client.wait(run.submit("sequence", {"names": ["slice"]}).id, timeout=TIMEOUT)
    assert task.data == ["cut \ufffd"] or ("slice" in task.error and "400" not in task.error)

    run = queue.new_run()
    run.scripts["0"] = lambda: {"error": "declined", "value": "cut \ud83d"}
    assert "declined: cut " in run.submit("sequence", {"names": ["slice"]}).finish("failed").error


def test_large_values_and_several_pages_of_checkpoints_are_replayed(queue):
    # Six take two pages, one is too large for a page, and one goes to the file store, as does the result.
    sizes = [220_000] * 6 + [300_000, 1_100_000]
    values = [f"{letter}{'.' * size}" for letter, size in zip("abcdefgh", sizes, strict=True)]
    is_equal = replay_values(queue, values) == values
    assert is_equal


def test_deferred_parameters_are_fetched(queue):
    queue.start("child")
    parameters = {"label": "work", "pages": ["." * 50_000] * 6}
    is_equal = queue.new_run().submit("child", parameters).finish().data["parameters"] == parameters
    assert is_equal


def test_an_upload_is_read_and_progress_logs_and_a_report_arrive(queue):
    queue.start("reporter")
    content = bytes(range(256)) * 1000
    run = queue.new_run()
    gate = run.hold("act", "work")
    run.fail("work", "later", times=1)
    run.submit("reporter", target=queue.client.upload(content, name="data.bin"), max_attempts=2)
    queue.until(lambda: "reading" in str(run.progress()), "the progress report", 0.3)
    gate.open()
    task = run.finish()
    assert task.data == hashlib.sha256(content).hexdigest()
    assert (task["summary"], task["output"]) == ("a summary", "a report")

    expected = [("before", "INFO", None), ("inside", "WARNING", "read"), ("after", "INFO", None)]

    def read_lines():
        lines = [(line["message"], line["level"], line["checkpoint"]) for line in run.journal("log")]
        return {line[0] for line in lines} >= {"before", "inside", "after"} and lines

    assert queue.until(read_lines, "the log lines", 0.3) == expected

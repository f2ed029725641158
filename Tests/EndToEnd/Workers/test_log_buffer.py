"""The completion and the worker's log thread share the lines of an attempt."""

import logging

from amas._output.log_buffer import LogBuffer
from amas._transport.lease import Lease
from amas.testing._transport import MemoryTransport


def test_the_completion_has_every_line_that_the_cluster_may_lack(memory):
    lease = Lease(MemoryTransport(memory), {"lease": "token", "task_id": "task"})
    lines, completions = LogBuffer(lease), []

    def add(message):
        lines.add(logging.LogRecord("agent", logging.INFO, "", 0, message, None, None), None)

    def complete_during_the_request(call, fields):
        lease.offer = lambda call, fields: False
        add("last")
        completions.append(lines.send(5, keeps_last=True))
        return True

    lease.offer = complete_during_the_request
    add("first")
    lines.send(5)
    assert [[(line["number"], line["message"]) for line in each] for each in completions] == [
        [(1, "first"), (2, "last")]
    ]

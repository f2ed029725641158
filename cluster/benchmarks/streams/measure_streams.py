"""One Python worker emits to many streams through a follower. Each stream has an SSE reader on one of the nodes."""

import asyncio
import math
import multiprocessing
import re
import selectors
import socket
import time
from dataclasses import dataclass

import amas
from harness import NODES, Cluster, Failure, print_figure, running_cluster
from options import arguments
from small_task import node_usage

ITEMS_PER_SECOND: int = 50
WARM_UP_SECONDS: int = 3
SILENCE_SECONDS: int = 60
# An item is text like a model's token. It has the monotonic time of its emission, in microseconds.
ITEM: re.Pattern[bytes] = re.compile(rb'"offset":(\d+),[^}]*"value":" t(\d+)"')


def work(url: str, key: str, streams: int, seconds: int) -> None:
    worker = amas.Worker("streams", url=url, token=key, slots=streams)
    arrived = []
    all_arrived = asyncio.Event()
    timers: dict[int, asyncio.Future[None]] = {}

    def timer(moment: float) -> asyncio.Future[None]:
        """Streams share a timer per millisecond, the loop's resolution. One per item costs more than emitting it."""
        due = math.ceil(moment * 1_000)
        if due not in timers:
            loop = asyncio.get_running_loop()
            timers[due] = loop.create_future()
            loop.call_at(due / 1_000, lambda: timers.pop(due).set_result(None))
        return timers[due]

    @worker.agent("talk")
    async def talk(ctx: amas.Context) -> None:
        arrived.append(ctx.task_id)
        phase = len(arrived) / streams / ITEMS_PER_SECOND
        if len(arrived) == streams:
            all_arrived.set()
        await all_arrived.wait()
        start = time.monotonic() + phase
        for number in range((WARM_UP_SECONDS + seconds) * ITEMS_PER_SECOND):
            await timer(start + number / ITEMS_PER_SECOND)
            ctx.emit(f" t{time.monotonic_ns() // 1_000}")

    worker.run()


@dataclass
class Reader:
    unread: bytes = b""
    count: int = 0


def connect(cluster: Cluster, node: int, task_id: str) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", cluster.port + node))
    headers = f"Host: 127.0.0.1\r\nAuthorization: Bearer {cluster.key}\r\nAccept: text/event-stream\r\n"
    connection.sendall(f"GET /api/v1/tasks/{task_id}/stream HTTP/1.1\r\n{headers}\r\n".encode())
    head = connection.recv(1 << 16)
    if not head.startswith(b"HTTP/1.1 200"):
        raise Failure(f"cannot read a stream: {head!r}")
    return connection


def read_all(selector: selectors.BaseSelector) -> tuple[list[int], float]:
    """Returns the latencies after the warm-up in microseconds, and the seconds in which those items arrived."""
    latencies: list[int] = []
    first = last = 0
    while selector.get_map():
        ready = selector.select(SILENCE_SECONDS)
        if not ready:
            raise Failure("the streams are silent")
        for key, _ in ready:
            connection, reader = key.data
            piece = connection.recv(1 << 16)
            now = time.monotonic_ns() // 1_000
            events, _, reader.unread = (reader.unread + piece).rpartition(b"\n\n")
            for offset, emitted in ITEM.findall(events):
                if int(offset) != reader.count:
                    raise Failure(f"expected offset {reader.count}, and got {int(offset)}")
                reader.count += 1
                if reader.count > WARM_UP_SECONDS * ITEMS_PER_SECOND:
                    latencies.append(now - int(emitted))
                    first = first or now
                    last = now
            if not piece or b'"status"' in events or reader.unread.endswith(b"0\r\n\r\n"):
                selector.unregister(connection)
                connection.close()
    return latencies, (last - first) / 1e6


def main() -> None:
    options = arguments("streams", "seconds").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster, selectors.DefaultSelector() as selector:
        cluster.api("POST", "/agents", {"name": "talk", "queue": "streams"})
        for number in range(options.streams):
            task_id = cluster.submit("talk", task_type="talk", parameters={})
            connection = connect(cluster, 1 + number % len(NODES), task_id)
            selector.register(connection, selectors.EVENT_READ, (connection, Reader()))
        url = cluster.node_url(next(node for node in NODES if node != cluster.leader()))
        worker = multiprocessing.Process(target=work, args=(url, cluster.key, options.streams, options.seconds))
        cpu_before = node_usage(cluster)[1]
        worker.start()
        try:
            latencies, elapsed = read_all(selector)
        finally:
            worker.kill()
        cpu = node_usage(cluster)[1] - cpu_before
    expected = options.streams * options.seconds * ITEMS_PER_SECOND
    if len(latencies) != expected:
        raise Failure(f"the readers got {len(latencies)} of {expected} items")
    latencies.sort()
    print_figure("streams_items", expected / elapsed, "items/s")
    print_figure("streams_latency_p50", latencies[expected // 2] / 1_000, "ms")
    print_figure("streams_latency_p99", latencies[expected * 99 // 100] / 1_000, "ms")
    print_figure("streams_nodes_cpu", cpu / (WARM_UP_SECONDS + elapsed), "cores")


if __name__ == "__main__":
    main()

"""Submissions arrive at a multiple of the cluster's capacity, whatever it responds."""

import json
import resource
import select
import socket
import statistics
import time
from collections import defaultdict, deque

from harness import Cluster, log, print_figure, running_cluster
from options import arguments
from small_task import NODES, TASK, create_agent, finished, metric, throughput

FACTOR: int = 5
CONNECTIONS: int = 3_000
WARM_UP_SECONDS: int = 3
PEAK_SECONDS: int = 10
ONSET_SECONDS: int = 5
Latencies = defaultdict[int, list[float]]


class OpenLoad:
    """Keeps its connections, and uses the most recently freed one."""

    def __init__(self, cluster: Cluster, rate: float) -> None:
        body = json.dumps(TASK)
        head = f"POST /api/v1/tasks HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {cluster.key}\r\n"
        self._request: bytes = (
            f"{head}Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
        )
        self._rate: float = rate
        self._poll: select.epoll = select.epoll()
        self._sockets: dict[int, socket.socket] = {}
        self._idle: list[deque[int]] = [deque() for _ in NODES]
        self._waiting: dict[int, tuple[float, int, bytearray]] = {}
        for number in range(CONNECTIONS):
            connection = socket.create_connection(("127.0.0.1", cluster.port + NODES[number % len(NODES)]))
            self._sockets[connection.fileno()] = connection
            self._idle[number % len(NODES)].append(connection.fileno())
            self._poll.register(connection, select.EPOLLIN)

    def run(self, seconds: float) -> Latencies:
        """Returns the seconds until each response, by status. Status 0 stands for no free connection."""
        latencies: Latencies = defaultdict(list)
        start, sent, total = time.monotonic(), 0, int(seconds * self._rate)
        while sent < total:
            while sent < total and (due := start + sent / self._rate) <= time.monotonic():
                node = sent % len(NODES)
                sent += 1
                if not self._idle[node]:
                    latencies[0].append(0)
                    continue
                descriptor = self._idle[node].pop()
                self._waiting[descriptor] = (due, node, bytearray())
                self._sockets[descriptor].sendall(self._request)
            time.sleep(0.004)
            for descriptor, _ in self._poll.poll(0):
                self._receive(descriptor, latencies)
        return latencies

    def _receive(self, descriptor: int, latencies: Latencies) -> None:
        part = self._sockets[descriptor].recv(1 << 16)
        if not part:
            if descriptor in self._waiting:
                raise RuntimeError("a node closed a connection without a response")
            # An idle connection has timed out.
            for idle in self._idle:
                if descriptor in idle:
                    idle.remove(descriptor)
            return self._sockets.pop(descriptor).close()
        due, node, response = self._waiting[descriptor]
        response += part
        head, separator, body = response.partition(b"\r\n\r\n")
        if separator and len(body) >= int(head.partition(b"Content-Length: ")[2].partition(b"\r")[0]):
            latencies[int(head[9:12])].append(time.monotonic() - due)
            del self._waiting[descriptor]
            self._idle[node].append(descriptor)


def summarize(phase: str, latencies: Latencies, seconds: float, goodput: float, capacity: float) -> None:
    print_figure(f"overload_{phase}_goodput", 100 * goodput / capacity, "% of the peak")
    names = {201: "accepted", 503: "rejected"}
    print_figure(
        f"overload_{phase}_failed",
        sum(len(times) for status, times in latencies.items() if status not in names),
        "requests",
    )
    for status, name in names.items():
        print_figure(f"overload_{phase}_{name}", len(latencies[status]) / seconds, "requests/s")
        if len(latencies[status]) > 1:
            percentiles = statistics.quantiles(latencies[status], n=100, method="inclusive")
            for rank in 50, 99:
                print_figure(f"overload_{phase}_{name}_p{rank}", 1_000 * percentiles[rank - 1], "ms")


def main() -> None:
    options = arguments("seconds").parse_args()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with running_cluster(options.amas, None, options.port) as cluster:
        create_agent(cluster)
        throughput(cluster, WARM_UP_SECONDS)
        capacity = throughput(cluster, PEAK_SECONDS)
        print_figure("overload_peak", capacity, "tasks/s")
        log(f"▸ submitting {FACTOR * capacity:.0f} tasks per second")
        load = OpenLoad(cluster, FACTOR * capacity)
        for phase, length in ("onset", ONSET_SECONDS), ("lasting", options.seconds):
            start, before = time.monotonic(), finished(cluster)
            latencies = load.run(length)
            done = finished(cluster) - before
            seconds = time.monotonic() - start
            summarize(phase, latencies, seconds, done / seconds, capacity)
        print_figure("overload_term", metric(cluster, "amas_raft_term"), "terms")


main()

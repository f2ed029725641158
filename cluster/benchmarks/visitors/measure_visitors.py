"""Visitors wait for replies behind the shipped HAProxy. A twentieth of them reload, and a twentieth do not read."""

import asyncio
import contextlib
import itertools
import json
import random
import re
import resource
import socket
import statistics
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import Cluster, log, print_figure, running_cluster
from harness.balancer import Balancer, shipped_balancer
from options import arguments

# Those of the Kubernetes manifests.
SETTINGS = {"AMAS_HTTP_MODEL_IN_FLIGHT_MEGABYTES": "192", "AMAS_HTTP_VALUE_IN_FLIGHT_MEGABYTES": "64"}
LARGE_REPLY = ["word " * 12_500] * 64
STALLED_READERS_PER_TOKEN = 5
LEASES = 20
LEASE_SECONDS = 10
# The shipped balancer allows an address 200 requests a second, so each visitor has its own.
ADDRESSES = (f"127.1.{number // 250}.{number % 250 + 1}" for number in itertools.count())


class Scene:
    def __init__(self, cluster: Cluster, balancer: Balancer) -> None:
        self.cluster = cluster
        self.balancer = balancer
        self.url = f"http://127.0.0.1:{balancer.clients}"
        self.is_over = threading.Event()
        self.statuses: Counter[str] = Counter()

    def create_token(self, agent: str, number: int) -> str:
        body = {"agent": agent, "key": f"visitor{number}"}
        return str(self.cluster.api("POST", "/auth/conversation-tokens", body)["token"])

    def claim(self, queue: str, **fields: object) -> str:
        body = {"queues": [queue], "worker": "bench", "protocol": 2, **fields}
        return str(self.cluster.api("POST", "/work/claim", body)["jobs"][0]["lease"])

    def token_with_large_reply(self, number: int) -> str:
        token = self.create_token("large", number)
        self.cluster.api("POST", f"/agents/large/conversations/visitor{number}/messages", {"value": "hi"}, token)
        lease = self.claim("large", conversations=True, lease_seconds=600)
        for part, text in enumerate(LARGE_REPLY):
            write = {"lease": lease, "part": f"part{part}", "index": 0, "values": [text], "end": []}
            self.cluster.api("POST", "/work/emit", {"writes": [write]})
        self.cluster.api("POST", "/work/complete", {"lease": lease, "result": None})
        return token

    async def send(self, address: str, token: str, head: str, body: str = "") -> socket.socket:
        connection = socket.socket()
        connection.setblocking(False)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16_384)
        connection.bind((address, 0))
        loop = asyncio.get_running_loop()
        await loop.sock_connect(connection, ("127.0.0.1", self.balancer.clients))
        headers = f"Host: chat\r\nAuthorization: Bearer {token}\r\nContent-Type: application/json\r\n"
        await loop.sock_sendall(connection, f"{head}{headers}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        return connection

    async def status(self, connection: socket.socket) -> str:
        return (await asyncio.get_running_loop().sock_recv(connection, 12)).decode()[9:]

    async def wait_for_reply(self, token: str, waiting: set[str]) -> None:
        message = {"id": "1", "role": "user", "parts": [{"type": "text", "text": "hello"}]}
        body = json.dumps({"messages": [message]})
        address = next(ADDRESSES)
        while True:
            with await self.send(address, token, "POST /api/v1/chat/ai-sdk HTTP/1.1\r\n", body) as connection:
                status = await self.status(connection)
                self.statuses[f"waiting {status}"] += 1
                if status == "200":
                    waiting.add(token)
                    with contextlib.suppress(ConnectionError):
                        while await asyncio.get_running_loop().sock_recv(connection, 4096):
                            pass
                    waiting.discard(token)
            await asyncio.sleep(random.uniform(1, 5))

    async def reload(self, token: str, task_id: str) -> None:
        address = next(ADDRESSES)
        while True:
            with await self.send(
                address, token, f"GET /api/v1/tasks/{task_id} HTTP/1.1\r\nPrefer: wait=30\r\n"
            ) as page:
                try:
                    status = await asyncio.wait_for(self.status(page), random.uniform(1, 3))
                except TimeoutError:
                    status = "held"
                self.statuses[f"reloading {status}"] += 1
            if status != "held":
                await asyncio.sleep(1)

    async def stall(self, token: str) -> None:
        address = next(ADDRESSES)
        while True:
            await asyncio.sleep(random.uniform(0, 10))
            with await self.send(address, token, "GET /api/v1/chat/ai-sdk/chat/stream HTTP/1.1\r\n") as connection:
                self.statuses[f"stalled {await self.status(connection)}"] += 1
                await asyncio.sleep(40)

    def repeat(self, interval: float) -> Iterator[None]:
        while not self.is_over.wait(interval):
            yield

    def operate(self) -> tuple[list[float], int]:
        """Returns the milliseconds of each request, and how many have failed."""
        administration = f"http://127.0.0.1:{self.balancer.administration}"
        requests = itertools.cycle([(self.url, "/api/v1/queues"), (administration, "/api/v1/cluster")])
        times, failures = [], 0
        for _ in self.repeat(0.05):
            url, path = next(requests)
            start = time.monotonic()
            failures += self.cluster.send("GET", path, url=url).status != 200
            times.append((time.monotonic() - start) * 1000)
        return times, failures

    def renew(self, leases: list[str]) -> int:
        """Returns how many heartbeats have failed."""
        body = {"leases": [{"lease": lease} for lease in leases]}
        replies = (self.cluster.send("POST", "/api/v1/work/heartbeat", body, url=self.url) for _ in self.repeat(3))
        return sum(reply.status != 204 for reply in replies)

    def peak_mebibytes(self) -> float:
        statuses = (Path(f"/proc/{self.cluster.pid(node)}/status").read_text() for node in self.cluster.nodes)
        return max(int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) for status in statuses) / 1024


async def measure(scene: Scene, visitors: int, seconds: int) -> None:
    cluster = scene.cluster
    for name in "chat", "large", "work":
        cluster.api("POST", "/agents", {"name": name, "queue": name, "conversation": name != "work"})
    log("▸ creating tokens and large replies")
    minority = visitors // 20
    with ThreadPoolExecutor(8) as pool:
        tokens = list(pool.map(lambda number: scene.create_token("chat", number), range(visitors - minority)))
    large = [scene.token_with_large_reply(number) for number in range(-(-minority // STALLED_READERS_PER_TOKEN))]

    log("▸ the visitors arrive")
    waiting: set[str] = set()
    pages = []
    for number, token in enumerate(tokens):
        if number < minority:
            turn = cluster.api("POST", f"/agents/chat/conversations/visitor{number}/messages", {"value": "hi"}, token)
            pages.append(asyncio.create_task(scene.reload(token, turn["task_id"])))
        else:
            pages.append(asyncio.create_task(scene.wait_for_reply(token, waiting)))
        await asyncio.sleep(0.005)
    while len(waiting) < len(tokens) - minority:
        await asyncio.sleep(0.1)
    pages += [asyncio.create_task(scene.stall(large[number % len(large)])) for number in range(minority)]

    for _ in range(LEASES):
        cluster.api("POST", "/tasks", {"title": "work", "task_type": "work"})
    leases = [scene.claim("work", lease_seconds=LEASE_SECONDS) for _ in range(LEASES)]
    operator = asyncio.create_task(asyncio.to_thread(scene.operate))
    worker = asyncio.create_task(asyncio.to_thread(scene.renew, leases))
    await asyncio.sleep(seconds)
    print_figure("visitors_waiting", len(waiting), "visitors")
    scene.is_over.set()
    times, failures = await operator
    print_figure("visitors_operator_requests", len(times), "requests")
    print_figure("visitors_operator_failures", failures, "requests")
    print_figure("visitors_operator_p99", statistics.quantiles(times, n=100)[98], "ms")
    print_figure("visitors_failed_heartbeats", await worker, "requests")
    completions = [cluster.send("POST", "/api/v1/work/complete", {"lease": lease, "result": 1}) for lease in leases]
    print_figure("visitors_lost_leases", sum(reply.status == 409 for reply in completions), "leases")
    print_figure("visitors_node_peak_memory", scene.peak_mebibytes(), "MiB")
    log(f"responses: {dict(scene.statuses)}")
    for page in pages:
        # A visitor that has ended has failed, which would make the load smaller than reported.
        if page.done():
            page.result()
        page.cancel()


def main() -> None:
    options = arguments("visitors", "seconds").parse_args()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with (
        running_cluster(options.amas, None, options.port, **SETTINGS) as cluster,
        shipped_balancer(cluster) as balancer,
    ):
        asyncio.run(measure(Scene(cluster, balancer), options.visitors, options.seconds))


main()

"""Memory and CPU time of delayed agents, the turns of a long chat, and a fan-out."""

import contextlib
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import amas
from harness import FINISHED, NODES, Cluster, Failure, eventually, log, print_figure, running_cluster
from options import arguments
from small_task import metric, node_usage

BATCH: int = 1_000
TURNS: int = 500
EARLY_TURN: int = 5
CHATS: int = 5
# A turn is measured together with this many before and after it.
NEIGHBOURS: int = 2
IDLE_SECONDS: float = 1
TIMEOUT_SECONDS: int = 1_800


@contextlib.contextmanager
def workers(cluster: Cluster, queue: str, count: int) -> Iterator[None]:
    environment = {**os.environ, "AMAS_URL": cluster.node_url(cluster.leader()), "AMAS_TOKEN": cluster.key}
    command = [sys.executable, "-B", str(Path(__file__).with_name("waiting_worker.py")), queue, str(IDLE_SECONDS)]
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            stack.callback(stack.enter_context(subprocess.Popen(command, env=environment)).terminate)
        eventually(lambda: cluster.api("GET", f"/agents/{queue}_parent"), "the agents", ignoring=(Failure,))
        yield


def await_suspended(cluster: Cluster, count: int) -> None:
    eventually(lambda: metric(cluster, "amas_suspended_steps") >= count, "suspensions", TIMEOUT_SECONDS, interval=0.2)


def idle_usage(cluster: Cluster, seconds: int) -> tuple[float, float]:
    """Resident bytes and cores of the average node, once PostgreSQL has had time to catch up."""
    time.sleep(seconds)
    before = node_usage(cluster)[1]
    time.sleep(seconds)
    resident, after = node_usage(cluster)
    return resident / len(NODES), (after - before) / seconds / len(NODES)


def measure_delays(cluster: Cluster, count: int, seconds: int) -> None:
    log(f"▸ delaying {count} agents")
    empty_resident, empty_cores = idle_usage(cluster, seconds)
    task = {"title": "Remind the customer", "task_type": "delays_sleeper", "parameters": {"customer": "C-4711"}}
    with workers(cluster, "delays", 2):
        start = time.monotonic()
        for submitted in range(0, count, BATCH):
            # A long backlog would be measured as well, because the allocator keeps its memory.
            await_suspended(cluster, submitted - BATCH)
            reply = cluster.api("POST", "/tasks/batch", {"tasks": [task] * min(BATCH, count - submitted)})
            if reply["failed"]:
                raise Failure(f"a task was rejected: {next(each['error'] for each in reply['tasks'] if each['error'])}")
        await_suspended(cluster, count)
        print_figure("agents_delayed_rate", count / (time.monotonic() - start), "tasks/s")
    resident, cores = idle_usage(cluster, seconds)
    print_figure("agents_delayed_memory_per_node", (resident - empty_resident) / count / 1_000, "KB")
    print_figure("agents_delayed_cpu_per_node", cores, "cores")
    print_figure("agents_empty_cpu_per_node", empty_cores, "cores")


def chat(cluster: Cluster, client: amas.Client, turns: int) -> list[float]:
    """The milliseconds from each message to its reply in the stream. The last turn follows a suspension."""
    task = client.submit("main_chat")
    replies = client.stream(task.id)
    durations = []
    for turn in range(turns + 1):
        if turn == turns:
            await_suspended(cluster, 1)
        start = time.monotonic()
        client.send(task.id, "user", f"This is message {turn}.")
        while not str(next(replies).value).startswith(f"This is reply {2 * turn + 1}."):
            continue
        durations.append(1_000 * (time.monotonic() - start))
    client.send(task.id, "user", None)
    client.wait(task.id)
    return durations


def measure_chats(cluster: Cluster, client: amas.Client, turns: int) -> None:
    log(f"▸ {CHATS} chats of {turns} turns")
    for turn in EARLY_TURN, turns:
        chats = [chat(cluster, client, turn + NEIGHBOURS) for _ in range(CHATS)]
        in_memory = [duration for durations in chats for duration in durations[turn - 1 - NEIGHBOURS : -1]]
        print_figure(f"agents_chat_turn_{turn}", statistics.median(in_memory), "ms")
        print_figure(f"agents_chat_turn_{turn}_replayed", statistics.median(each[-1] for each in chats), "ms")


def measure_fan_out(client: amas.Client, count: int) -> None:
    log(f"▸ a fan-out of {count} children")
    start = time.monotonic()
    task = client.submit("main_parent", {"children": count})
    ends = FINISHED | {"waiting_approval"}
    eventually(lambda: client.get(task.id).status in ends, "the join", TIMEOUT_SECONDS, interval=0.2)
    if error := client.get(task.id).error:
        raise Failure(f"the fan-out has failed: {error}")
    print_figure("agents_fan_out", time.monotonic() - start, "s")
    client.approve(task.id)
    print_figure("agents_fan_out_replay", client.wait(task.id).data, "s")


def main() -> None:
    options = arguments("tasks", "seconds").parse_args()
    with running_cluster(options.amas, None, options.port) as cluster, workers(cluster, "main", 1):
        client = amas.Client(cluster.url, cluster.key)
        measure_chats(cluster, client, max(2 * EARLY_TURN, min(TURNS, options.tasks // 10)))
        measure_fan_out(client, max(1, options.tasks // 10))
    # A new cluster has no freed memory that the delayed agents could reuse.
    with running_cluster(options.amas, None, options.port) as cluster:
        measure_delays(cluster, options.tasks, options.seconds)


main()

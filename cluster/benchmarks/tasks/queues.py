"""The task that `bench tasks` gives to Dramatiq and Celery, and the client that measures how they run it.

Their queues and results are in the Redis of QUEUES_REDIS. `queues.py SYNCS LIBRARY CLIENTS SECONDS` prints how many tasks a
second were done and the milliseconds until half of them, and 99 of 100, were; tasks are read from the standard input.
"""

import collections
import os
import re
import sys
import time

import celery
import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker
from dramatiq.results import Results
from dramatiq.results.backends import RedisBackend

redis_url = os.environ["QUEUES_REDIS"]
marks = re.compile(r"//.*?\b(TODO|FIXME|HACK|XXX|BUG)\b[: ]*(.*)")


def find_markers(code):
    """What our tool of that name finds: the notes for later that stand in comments."""
    lines = enumerate(code.splitlines(), 1)
    return [{"line": number, "mark": found[1], "text": found[2]} for number, line in lines if (found := marks.search(line))]


broker = RedisBroker(url=redis_url)
broker.add_middleware(Results(backend=RedisBackend(url=redis_url)))
dramatiq.set_broker(broker)
dramatiq_task = dramatiq.actor(find_markers, actor_name="dramatiq", store_results=True)

application = celery.Celery("queues", broker=redis_url, backend=redis_url)
celery_task = application.task(find_markers, name="celery")

# How a task is given to each, how its result is waited for, and where those lie that nobody has begun.
libraries = {
    "dramatiq": (dramatiq_task.send, lambda task: task.get_result(block=True, timeout=30_000), "dramatiq:default"),
    "celery": (celery_task.delay, lambda task: task.get(timeout=30), "celery"),
}

# With one client, latency: the next task is given when the result of the last is here. With more, throughput, in the shape that is
# quickest for them: tasks are given without a pause, and nobody waits for a result but the last ones'.
waiting_at_most = 1_000
look_each = 64


def one_after_the_other(submit, result, code, seconds):
    times, end = [], time.perf_counter() + seconds
    while (begin := time.perf_counter()) < end:
        assert result(submit(code))
        times.append(time.perf_counter() - begin)
    times.sort()
    return len(times) / seconds, *(1000 * times[int(share * (len(times) - 1))] for share in (0.5, 0.99))


def as_many_as_can_be(submit, result, code, seconds, waiting):
    begin, count, last = time.perf_counter(), 0, collections.deque(maxlen=look_each)
    while time.perf_counter() < begin + seconds:
        last.extend(submit(code) for _ in range(look_each))
        count += look_each
        while waiting() > waiting_at_most:
            time.sleep(0.002)
    for task in last:
        assert result(task)
    return count / (time.perf_counter() - begin), 0, 0


def main():
    syncs, library, clients, seconds = sys.argv[1], sys.argv[2], int(sys.argv[3]), float(sys.argv[4])
    server = redis.Redis.from_url(redis_url)
    server.config_set("appendfsync", "always")
    server.config_set("appendonly", {"always": "yes", "never": "no"}[syncs])
    submit, result, queue = libraries[library]
    code = sys.stdin.read()
    assert len(result(submit(code))) == 2, "the task returned an unexpected result"
    if clients == 1:
        figures = one_after_the_other(submit, result, code, seconds)
    else:
        figures = as_many_as_can_be(submit, result, code, seconds, lambda: server.llen(queue))
    print("measured", *figures)


if __name__ == "__main__":
    main()

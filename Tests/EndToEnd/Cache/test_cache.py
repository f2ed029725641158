"""All tests share one cluster. Only node1 caches tasks in memory, so the other two go to Redis for every read."""

import json
import os
import signal
import unittest
import uuid
from pathlib import Path

import pytest
from harness import Cluster, eventually, free_port_range, running_cluster
from harness.archive import TASK, Connection, Reply, archive_early, await_archived, await_redis, connections
from mock_provider import running_provider
from redis_server import RedisServer
from workload import DELETED, UNSEEN, Task, Workload, revision_of

IS_FULL: bool = os.environ["TEST_ALL"] == "yes"
ROUNDS, TASKS, READERS, READS, WRITES = (5, 40, 6, 2000, 12) if IS_FULL else (1, 8, 3, 150, 3)


class CheckerTests(unittest.TestCase):
    def test_the_checker_reports_each_kind_of_bad_read(self) -> None:
        def reply(revision: int, **fields: str) -> Reply:
            task = {"task_id": "a", "revision": revision, **fields}
            return Reply(200, {"x-amas-cache": "redis"}, json.dumps(task).encode())

        task = Task("a")
        self.assertIsNone(task.fault(reply(2), UNSEEN))
        self.assertEqual(task.newest, revision_of(reply(2)))
        self.assertEqual(task.fault(reply(1), task.newest), "stale")
        self.assertEqual(task.fault(reply(2), DELETED), "stale")
        self.assertEqual(task.fault(reply(2, title="other"), UNSEEN), "wrong")
        self.assertEqual(task.fault(reply(3, task_id="b"), UNSEEN), "wrong")
        for status in 404, 503:
            self.assertEqual(task.fault(Reply(status, {}, b""), UNSEEN), "failed")


class ClusterTests(unittest.TestCase):
    cluster: Cluster

    @classmethod
    def setUpClass(cls) -> None:
        settings = {"AMAS_PROVIDERS": cls.enterClassContext(running_provider()), "AMAS_CACHE_MEMORY_MEGABYTES": "0"}
        amas = Path(os.environ["TEST_AMAS"])
        cls.cluster = cls.enterClassContext(running_cluster(amas, None, free_port_range(), **settings))
        del cls.cluster.environment["AMAS_CACHE_MEMORY_MEGABYTES"]
        cls.cluster.script("kill", "node1")
        cls.cluster.script("start", "node1")
        cls.cluster.up()
        archive_early(cls.cluster)

    @pytest.fixture(autouse=True)
    def keep_capture(self, capsys: pytest.CaptureFixture[str]) -> None:
        self.capture = capsys

    def setUp(self) -> None:
        self.nodes: list[Connection] = self.enterContext(connections(self.cluster))
        self.redis: RedisServer = RedisServer(self.cluster)
        await_redis(self.nodes)

    def archived_tasks(self, count: int) -> list[str]:
        task_ids = [self.nodes[0].run_task() for _ in range(count)]
        for task_id in task_ids:
            await_archived(self.cluster, self.nodes, task_id)
        return task_ids

    def user(self, role: str) -> tuple[str, dict[str, str]]:
        name = f"user-{uuid.uuid4().hex[:8]}"
        self.cluster.create_user(name, role)
        return name, {"Authorization": f"Bearer {self.cluster.token(name)}"}

    def test_a_minimal_response_omits_only_duplicates(self) -> None:
        node = self.nodes[0]
        prefer = {"Prefer": "return=minimal"}
        two_steps = {"plan": {"steps": [{"id": name, "agent": "code_analysis"} for name in "ab"]}}
        for body, kept in (TASK, []), (TASK | two_steps, ["a", "b"]):
            created = node.send("POST", "/api/v1/tasks", body, {"Prefer": "wait=30, return=minimal"})
            self.assertEqual(created.headers["preference-applied"], "return=minimal, wait=30")
            task_id = created.json["task_id"]
            await_archived(self.cluster, self.nodes, task_id)
            full, minimal = node.read_task(task_id), node.read_task(task_id, prefer)
            expected = full.json
            self.assertEqual(expected.pop("output"), expected["result"]["output"])
            self.assertTrue(expected["agent_results"])
            expected["agent_results"] = {name: expected["agent_results"][name] for name in kept}
            self.assertEqual(created.json, expected)
            self.assertEqual(minimal.json, expected)
            self.assertEqual(minimal.headers["preference-applied"], "return=minimal")
            known = {"If-None-Match": minimal.headers["etag"]}
            self.assertEqual(node.read_task(task_id, known | prefer).status, 304)
            self.assertEqual(node.read_task(task_id, known).status, 200)

    def test_permissions_are_checked_on_a_hit(self) -> None:
        [task_id] = self.archived_tasks(1)
        name, viewer = self.user("viewer")
        _, operator = self.user("cluster_admin")

        def status(node: int, headers: dict[str, str]) -> int:
            with connections(self.cluster) as nodes:
                return nodes[node].read_task(task_id, headers).status

        for node, level in (0, "memory"), (1, "redis"):
            eventually(lambda n=node, wanted=level: self.nodes[n].read_task(task_id, viewer).level == wanted, level)
            self.assertEqual(status(node, operator), 403)
            self.assertEqual(status(node, {"Authorization": "Bearer invalid"}), 401)
        self.cluster.api("PATCH", f"/users/{name}", {"roles": ["cluster_admin"]})
        for node in 0, 1:
            self.assertEqual(self.nodes[node].read_task(task_id).status, 200)
            self.assertIn(status(node, viewer), [401, 403])

    def test_nodes_share_a_model_response_within_one_account(self) -> None:
        (_, ann), (_, bob) = self.user("user"), self.user("user")
        request = {"model": "auto", "messages": [{"role": "user", "content": "Which node are you?"}]}

        def complete(node: Connection, headers: dict[str, str]) -> str:
            # A strong read first: the node then knows the new user.
            node.send("GET", "/api/v1/tasks?limit=1&consistency=strong")
            reply = node.send("POST", "/v1/chat/completions", request, headers)
            self.assertEqual(reply.status, 200, reply)
            return str(reply.json["choices"][0]["message"]["content"])

        cached = {"X-Amas-Cache": "max-age=600"}
        first = complete(self.nodes[0], ann | cached)
        eventually(lambda: self.redis.command("KEYS", "amas:v1:response:*"), "the response to reach Redis")
        self.assertEqual([complete(node, ann | cached) for node in self.nodes], [first] * 3)
        self.assertNotEqual(complete(self.nodes[1], bob | cached), first)
        self.assertNotEqual(complete(self.nodes[1], ann), first)

    @pytest.mark.slow
    def test_redis_faults_cause_no_failed_or_stale_read(self) -> None:
        with Workload(self.cluster, self.archived_tasks(TASKS), READERS) as load:

            def run_without_redis() -> None:
                await_redis(self.nodes, is_connected=False)
                load.advance(miss=READS, memory=READS // 10, writes=WRITES)

            def run_with_redis() -> None:
                await_redis(self.nodes)
                load.read_everything(self.nodes)
                load.advance(redis=READS, memory=READS // 10, writes=WRITES)

            run_with_redis()
            for _ in range(ROUNDS):
                old_dump = self.redis.dump()

                self.redis.signal(signal.SIGKILL)
                run_without_redis()
                self.redis.start()
                run_with_redis()

                self.redis.signal(signal.SIGSTOP)
                try:
                    run_without_redis()
                finally:
                    self.redis.signal(signal.SIGCONT)
                run_with_redis()

                self.redis.command("FLUSHALL")
                run_with_redis()

                # Since the dump, tasks in it have been run again and deleted.
                self.redis.signal(signal.SIGKILL)
                await_redis(self.nodes, is_connected=False)
                self.redis.start(old_dump)
                run_with_redis()
                self.assertNotIn("rdb_last_load_keys_loaded:0", self.redis.command("INFO", "persistence"))
        self.assertEqual(load.faults[:5], [])
        self.assertTrue(load.counts["reruns"] and load.counts["deletions"] and load.counts["gone"], load.counts)
        with self.capture.disabled():
            print("\ncache drill:", ", ".join(f"{n} {name}" for name, n in sorted(load.counts.items())))

    def test_a_cluster_without_its_redis_is_not_degraded(self) -> None:
        self.redis.signal(signal.SIGSTOP)
        self.addCleanup(self.redis.signal, signal.SIGCONT)
        [task_id] = self.archived_tasks(1)
        eventually(
            lambda: (
                all(node.send("GET", f"/api/v1/analytics/tasks?agent={uuid.uuid4()}") for node in self.nodes)
                and all(node.metric("amas_cache_redis_breaker_open") for node in self.nodes)
            ),
            "every node to notice that Redis hangs",
        )
        self.assertEqual(self.nodes[0].read_task(task_id).status, 200)
        self.cluster.script("status")

    def test_the_redis_password_is_in_no_log_or_status(self) -> None:
        password = (self.cluster.data / "redis.url").read_text().removeprefix("redis://:").partition("@")[0]
        logs = [file.read_text() for file in self.cluster.data.glob("nodes/*/log")]
        replies = [self.nodes[0].send("GET", path).body.decode() for path in ("/api/v1/health", "/metrics")]
        self.assertIn("connected to Redis", logs[0])
        self.assertFalse(any(password in text for text in logs + replies))

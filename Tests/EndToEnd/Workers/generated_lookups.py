"""Generated agents that look something up before each part of their program, and use the value in one of four ways.

A lookup returns a new value each time it runs, so the world sees two values for a label if one was used and then lost.
"""

import contextlib
import json
import random
import threading
import time
import uuid
from collections import defaultdict

import amas
from amas._checkpoints.attempt import attempt_of
from amas._replay.current import current_branch
from amas.testing._transport import MemoryTransport
from generated_agents import AsyncAgent, ThreadedAgent, World

LOOKUP = amas.Checkpoint("lookup", read_only=True)
LOOKUPS = 3
USES = ["effect", "item", "child", "nothing"]
COMMIT_SECONDS = 0.003
# As `stop_at`, it holds back the commit of the last lookup, and loses it in a crash.
LAST_LOOKUP = "last lookup"


def stored_values(task):
    return {str(entry.get("value")) for entry in task.checkpoints.values()}


class SlowTransport(MemoryTransport):
    def __init__(self, cluster):
        super().__init__(cluster)
        # A replay discards such an item, but a reader may have seen it.
        self.early_items = []
        # No flush starts while an agent holds it.
        self.pause = threading.Lock()

    def _emit(self, write):
        if task := self.cluster.leases.get(write["lease"]):
            items = [item for item in write["values"] if isinstance(item, list)]
            self.early_items += [label for label, values in items if not stored_values(task).issuperset(values)]
        return super()._emit(write)

    def _flush(self, request):
        with self.pause:
            pass
        time.sleep(COMMIT_SECONDS)
        return super()._flush(request)


class LookupWorld(World):
    def __init__(self, memory, *interruption):
        super().__init__(self._kill, *interruption)
        self.emits_between_calls = False
        self.lost_writes = 0
        self._memory = memory
        self._used = defaultdict(set)

    def _kill(self, token):
        """The cluster gets any prefix of the uncommitted writes."""
        lease = attempt_of(current_branch()).lease
        writes = lease.backlog.uncommitted()
        kept = 0 if self._stop_at == LAST_LOOKUP else random.randint(0, len(writes))
        with self._memory.changed:
            for write in writes[:kept]:
                lease.transport._result_of("checkpoint", json.loads(write.body))
            self._memory.expire(token)
        self.lost_writes += len(writes) - kept

    @contextlib.contextmanager
    def around_last_lookup(self, ctx):
        if self._stop_at != LAST_LOOKUP or self.lost_writes:
            yield
            return
        with attempt_of(current_branch()).lease.transport.pause:
            yield
            self._kill(ctx.api_key)

    def use(self, task, label, values):
        with self._memory.changed:
            stored = stored_values(task)
        self._used[label].add(tuple(values))
        if len(self._used[label]) > 1 or not stored.issuperset(values):
            self.problems.append(f"{label} has used a value that was not committed")

    def use_in_effect(self, ctx, label, values):
        self.use(next(task for task in self._memory.tasks if task.id == ctx.task_id), label, values)
        self.point(ctx)

    def note_outputs(self, task):
        """Everything that has left the task must fit the values that it has kept."""
        parameters = [child.job()["parameters"] for child in task.children.values()]
        children = [each["values"] for each in parameters if "values" in each]
        items = [item for item in task.stream.values() if isinstance(item, list)]
        for label, values in [*children, *items, ("result", task.data.pop())]:
            self.use(task, label, values)
        return [item[0] if isinstance(item, list) else item for item in task.stream.values()]


def look_up(label):
    return uuid.uuid4().hex


def use_of(node):
    """The nodes are numbered, so even a small program has every use."""
    return USES[int(node[1].removeprefix("n").replace("top", "3")) % len(USES)]


class ThreadedLookups(ThreadedAgent):
    def look_up(self, label):
        values = [self.ctx.step(LOOKUP, look_up, label) for _ in range(LOOKUPS)]
        self.world.point(self.ctx)
        return values

    def run_all(self, program):
        value, results = self.run(program, "", "start"), self.look_up("result")
        with self.world.around_last_lookup(self.ctx):
            results.append(self.ctx.step(LOOKUP, look_up, "result"))
        return [value, results]

    def run(self, node, scope, previous):
        label = f"{scope}.{node[1]}"
        values = self.look_up(label)
        match use_of(node):
            case "effect":
                self.ctx.step("use", self.use, label, values)
            case "item":
                self.ctx.emit([label, values])
            case "child":
                self.ctx.spawn(self.ctx.agent, self.ctx.parameters | {"values": [label, values]})
        return super().run(node, scope, previous)

    def use(self, label, values):
        self.world.use_in_effect(self.ctx, label, values)


class AsyncLookups(AsyncAgent):
    async def look_up(self, label):
        values = [await self.ctx.astep(LOOKUP, look_up, label) for _ in range(LOOKUPS)]
        self.world.point(self.ctx)
        return values

    async def run_all(self, program):
        value, results = await self.run(program, "", "start"), await self.look_up("result")
        with self.world.around_last_lookup(self.ctx):
            results.append(await self.ctx.astep(LOOKUP, look_up, "result"))
        return [value, results]

    async def run(self, node, scope, previous):
        label = f"{scope}.{node[1]}"
        values = await self.look_up(label)
        match use_of(node):
            case "effect":
                await self.ctx.astep("use", self.use, label, values)
            case "item":
                self.ctx.emit([label, values])
            case "child":
                await self.ctx.aspawn(self.ctx.agent, self.ctx.parameters | {"values": [label, values]})
        return await super().run(node, scope, previous)

    use = ThreadedLookups.use

"""Runs the agents of worker.py on the clusters of `amas.testing`. ../README.md describes the commands."""

import base64
import dataclasses
import json
import os
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from amas import APIError
from amas.testing import ApprovalRequest, Environment, ReplayError, Run
from amas.testing._export import FORMAT
from amas.testing._transport import CLAIM_SECONDS, MemoryTransport
from worker import create_worker

TICK_SECONDS = 0.05
# Each may be waiting for a task to finish.
COMMANDS_AT_ONCE = 256


class UnsettledEnvironment(Environment):
    """Its actions return at once, because a scenario holds agents in their reports. The scenario starts the workers."""

    def _start_for(self, agent):
        pass

    def _settle(self):
        pass


class WorkerTransport(MemoryTransport):
    """Offers a worker only the tasks of its version, and records its attempts."""

    def __init__(self, queue, worker):
        super().__init__(queue.cluster, queue.models_url)
        self.queue = queue
        self.worker = worker
        self.thread = threading.Thread(target=worker.run, daemon=True)
        self.leases = []
        self.has_crashed = False

    def complete(self, task, request):
        self.queue.attempts[task][-1]["completion"] = list(request)
        super().complete(task, request)

    def _serve(self, path, request, may_block):
        if path != "/work/claim":
            return super()._serve(path, request, may_block)
        if not (task := self.cluster.changed.wait_for(self._next_task, CLAIM_SECONDS if may_block else 0)):
            return None
        self.cluster.queue.remove(task)
        self.cluster.queue.appendleft(task)
        response = super()._serve(path, request, may_block)
        self.leases.append(task.lease)
        self.queue.pins[task] = self.worker.version
        attempt = {"number": task.claims, "started_at": self.cluster.now, "completion": []}
        self.queue.attempts.setdefault(task, []).append(attempt)
        return response

    def _next_task(self):
        for task in () if self.has_crashed else self.cluster.queue:
            if (self.queue.pins.get(task) or self.queue.deployment) in (None, self.worker.version):
                return task
        return None


class Queue:
    """Its methods are the commands."""

    def __init__(self, models_url):
        self.models_url = models_url
        self.environment = UnsettledEnvironment(delay_retries=True)
        self.cluster = self.environment._cluster
        self.clock_offset = self.cluster.now - time.monotonic()
        self.transports = []
        self.deployment = None
        # By task.
        self.pins = {}
        self.attempts = {}

    def tick(self):
        """The simulated time follows the real one."""
        with self.cluster.changed:
            now = self.clock_offset + time.monotonic()
            if self.cluster.next_deadline() <= now:
                self.cluster.advance_to(now)
            self.cluster.now = max(self.cluster.now, now)

    def start(self, settings, version):
        worker = create_worker(settings, version)
        for definition in worker._definitions:
            self.environment.add(worker._agents[definition["agent_id"]], definition["agent_id"], **definition)
        transport = WorkerTransport(self, worker)
        worker._connect = lambda: transport
        self.transports.append(transport)
        transport.thread.start()

    def stop(self, number):
        self.transports[number].worker.stop()
        self.transports[number].thread.join()

    def crash(self, number):
        transport = self.transports[number]
        with self.cluster.changed:
            transport.has_crashed = True
            for lease in transport.leases:
                self.cluster.expire(lease)
        # The second request ends the grace period.
        transport.worker.stop()
        transport.worker.stop()

    def deploy(self, version):
        with self.cluster.changed:
            self.deployment = version
            self.cluster.changed.notify_all()

    def pin(self, task_id, version):
        with self.cluster.changed:
            self.pins[self._task(task_id)] = version
            self.cluster.changed.notify_all()

    def replay(self, task_id, version):
        with self.cluster.changed:
            task = self._task(task_id)
            step = {
                "job": task.job() | {"attempt": task.claims + 1},
                "checkpoints": list(task.checkpoints.values()),
                "approvals": task.approvals,
                "rejections": task.rejections,
                "open_approval": None,
                "messages": [mail.message for mail in task.mailbox],
                "model_responses": task.model_responses,
            }
        with Environment(next(each.worker for each in self.transports if each.worker.version == version)) as other:
            try:
                other.replay({"format": FORMAT, "steps": [step]})
            except ReplayError as error:
                return str(error)
        return None

    def submit(self, agent, parameters, fields):
        return self.environment.submit(agent, parameters, **fields).id

    def upload(self, content):
        return self.environment.upload(base64.b64decode(content))

    def say(self, agent, key, value, fields, customer):
        return self.environment.conversation(agent, key, customer=customer).send(value, **fields).id

    def retry(self, agent, key, task_id):
        return self.environment.conversation(agent, key).retry(task_id).id

    def describe(self, agent, key):
        return self.environment.conversation(agent, key).get()

    def set(self, agent, key, revision, changes):
        return self.environment.conversation(agent, key).set(revision, **changes)

    def turns(self, agent, key):
        return self.environment.conversation(agent, key).turns()

    def erase(self, customer):
        return self.environment.erase_customer(customer)

    def conversation(self, agent, key):
        conversation = self.environment.conversation(agent, key)
        return {"state": conversation.state(), "history": conversation.history()}

    def send(self, task_id, topic, value):
        self._run(task_id).send(topic, value)

    def cancel(self, task_id):
        self._run(task_id).cancel()

    def decide(self, task_id, is_approved, request, reason):
        run = self._run(task_id)
        (run.approve if is_approved else run.reject)(request and ApprovalRequest(**request), reason=reason)

    def resume(self, task_id, from_checkpoint, drop_messages):
        self._run(task_id).resume(from_checkpoint=from_checkpoint, drop_messages=drop_messages)

    def settle(self, task_id, checkpoint, happened, value):
        self._run(task_id).settle(checkpoint, happened=happened, value=value)

    def document(self, task_id, seconds):
        task = self._task(task_id)
        task.finished.wait(seconds)
        with self.cluster.changed:
            return task.document() | {"created_by": task.job()["created_by"], "output": task.output}

    def inspect(self, task_id):
        task = self._task(task_id)
        run = self._run(task_id)
        with self.cluster.changed:
            leased = task.claims if task.lease in self.cluster.leases else None
            return {
                "attempts": [each | {"has_lease": each["number"] == leased} for each in self.attempts.get(task, [])],
                "names": list(task.checkpoints),
                "messages": [value for _, value in run.messages],
                "unread": len(task.mailbox),
                "approvals": list(map(dataclasses.asdict, run.approvals)),
                "children": [child.id for child in run.children],
                "items": task.stream.items(),
                "lines": list(task.lines),
                "progress": task.progress,
            }

    def _task(self, task_id):
        for task in self.cluster.tasks:
            if task.id == task_id:
                return task
        raise APIError(404, {"type": "not_found", "detail": "task not found"})

    def _run(self, task_id):
        return Run(self.environment, self._task(task_id))


queues = {}
output_lock = threading.Lock()


def execute(name, command, arguments):
    if command == "open":
        queues[name] = Queue(*arguments)
    elif command == "close":
        del queues[name]
    else:
        queues[name].tick()
        return getattr(queues[name], command)(*arguments)
    return None


def respond(number, *request):
    try:
        line = json.dumps([number, execute(*request), None])
    except Exception as error:
        line = json.dumps([number, error.status if isinstance(error, APIError) else None, traceback.format_exc()])
    with output_lock:
        print(line, flush=True)


def tick_forever():
    while True:
        time.sleep(TICK_SECONDS)
        for queue in list(queues.values()):
            queue.tick()


threading.Thread(target=tick_forever, daemon=True).start()
pool = ThreadPoolExecutor(COMMANDS_AT_ONCE)
for line in sys.stdin:
    pool.submit(respond, *json.loads(line))
# The threads of held agents would keep the process alive.
os._exit(0)

import type { ReactElement } from "react";
import { allPages, api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { Loaded, Notice } from "../components/Feedback";
import { Card, Page } from "../components/Layout";
import { Table } from "../components/Table";
import { Badge, CodeBlock, Time } from "../components/Values";
import { count, duration, none, plural } from "../format";
import { Link, taskPath } from "../router";
import { agentPath } from "./Agents";
import { Versions } from "./versions/Versions";

type Queue = Schemas["Queue"];
type Worker = Schemas["Worker"];

const newAgentPath = "/agents/-/new?runner=workers";

export function Workers(): ReactElement {
  const { may } = useAccount();
  const state = useResource(
    "workers",
    () =>
      Promise.all([
        allPages(
          (query) => api("GET /api/v1/queues", { query }),
          (page) => page.queues,
        ),
        allPages(
          (query) => api("GET /api/v1/workers", { query }),
          (page) => page.workers,
        ),
      ]),
    { pollSeconds: 2 },
  );
  const newAgent = may("agent:admin") && (
    <Link className="button primary" to={newAgentPath}>
      New agent for workers
    </Link>
  );
  return (
    <Page title="Workers" subtitle="Your own processes run the steps of agents that have a queue." actions={newAgent}>
      <Loaded resource={state}>
        {([queues, workers]) => (
          <>
            {queues.filter(isStalled).map((queue) => (
              <Notice key={queue.name}>
                <strong>There is no worker for {queue.name}.</strong> {plural(queue.waiting + queue.delayed, "step")}{" "}
                will wait until one starts.
              </Notice>
            ))}
            {queues.filter(lacksSuitableWorker).map((queue) => (
              <Notice key={queue.name}>
                <strong>
                  No worker of {queue.name} can take {plural(queue.unclaimable, "step")}.
                </strong>{" "}
                Start one that has the required agent, version and protocol.
                {queue.unclaimable_agents.length > 0 && ` Agents: ${queue.unclaimable_agents.join(", ")}.`}
              </Notice>
            ))}
            <Card title="Queues" note="Delayed steps have failed and wait for their next attempt.">
              <QueueTable queues={queues} />
            </Card>
            <Versions queues={queues.map((queue) => queue.name)} />
            <Card title="Connected workers">
              <WorkerTable workers={workers} />
            </Card>
            {(workers.length === 0 || queues.some((queue) => queue.workers === 0)) && (
              <FirstWorker queue={queues.find(isStalled) ?? queues.find((queue) => queue.workers === 0)} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function isStalled(queue: Queue): boolean {
  return queue.workers === 0 && queue.waiting + queue.delayed > 0;
}

function lacksSuitableWorker(queue: Queue): boolean {
  return queue.workers > 0 && queue.unclaimable > 0;
}

function QueueTable({ queues }: { queues: Queue[] }): ReactElement {
  return (
    <Table
      label="Queues"
      rows={queues}
      rowKey={(queue) => queue.name}
      empty="No agent has a queue."
      columns={[
        {
          header: "Queue",
          kind: "main",
          cell: (queue) => (
            <>
              <span className="strong">{queue.name}</span>{" "}
              {queue.workers === 0 && <Badge status={isStalled(queue) ? "degraded" : "idle"} label="no worker" />}
              <span className="muted small row">
                {queue.agents.length ? "Agents:" : "No agent uses this queue."}
                {queue.agents.map((id) => (
                  <Link key={id} to={agentPath(id)}>
                    {id}
                  </Link>
                ))}
              </span>
            </>
          ),
        },
        { header: "Queued", kind: "number", cell: (queue) => count(queue.waiting) },
        { header: "Delayed", kind: "number", cell: (queue) => count(queue.delayed) },
        { header: "Running", kind: "number", cell: (queue) => count(queue.running) },
        { header: "Workers", kind: "number", cell: (queue) => count(queue.workers) },
        {
          header: "Limit per minute",
          kind: "number",
          cell: (queue) => (queue.max_per_minute ? count(queue.max_per_minute) : "none"),
        },
        { header: "Longest wait", kind: "number", cell: (queue) => duration(queue.oldest_waiting_seconds) },
      ]}
    />
  );
}

function WorkerTable({ workers }: { workers: Worker[] }): ReactElement {
  return (
    <Table
      label="Workers"
      rows={workers}
      rowKey={(worker) => worker.name}
      empty="No worker is connected."
      columns={[
        {
          header: "Worker",
          kind: "main",
          cell: ({ name, queues, running, steps }) => (
            <>
              <span className="strong">{name}</span> <span className="muted small">{queues.join(", ")}</span>
              {steps.map(({ task_id, step, claimed_at }) => (
                <span key={`${task_id} ${step}`} className="muted small block">
                  Step {step} of <Link to={taskPath(task_id)}>{task_id}</Link>, claimed <Time value={claimed_at} />
                </span>
              ))}
              {steps.length > 0 && running > steps.length && (
                <span className="muted small block">and {count(running - steps.length)} more</span>
              )}
            </>
          ),
        },
        workers.some((worker) => worker.version) && { header: "Version", cell: (worker) => worker.version ?? none },
        {
          header: "State",
          cell: ({ polling, running }) =>
            polling ? <Badge status="available" label={running ? "available" : "idle"} /> : <Badge status="busy" />,
        },
        { header: "Running", kind: "number", cell: (worker) => count(worker.running) },
      ]}
    />
  );
}

function FirstWorker({ queue }: { queue?: Queue }): ReactElement {
  const { may } = useAccount();
  const program = `import amas
from your_code import your_function

worker = amas.Worker("${queue?.name ?? "QUEUE"}", version="${queue?.current_version ?? "1"}")

@worker.agent("${queue?.agents[0] ?? "AGENT_ID"}")
def run(ctx: amas.Context):
    return ctx.step("first", your_function, ctx.parameters)

worker.run()`;
  return (
    <Card title="Start a worker">
      <ol className="reasons stack">
        {!queue && (
          <li>
            {may("agent:admin") ? <Link to={newAgentPath}>Create an agent</Link> : "Ask a manager to create an agent"}{" "}
            with a queue.
          </li>
        )}
        <li>
          {may("queue:work") ? <Link to="/access?tab=keys">Create an API key</Link> : "Ask a manager for an API key"}{" "}
          for the queue, and set <code>AMAS_TOKEN</code> to it.
        </li>
        <li>
          Install the Python package: <code>pip install amas_sdk-*.whl</code>
        </li>
        <li>
          <p>
            Run a program like this, with <code>AMAS_URL={location.origin}</code>:
          </p>
          <CodeBlock label="program" text={program} />
        </li>
      </ol>
      <p className="muted small">
        A worker in another language needs four HTTP calls; see <code>docs/worker-protocol.md</code>.
      </p>
    </Card>
  );
}

import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Empty, Loaded, Notice } from "../../components/Feedback";
import { Card, Facts, Page } from "../../components/Layout";
import { Pager, Table } from "../../components/Table";
import { Badge, CodeBlock, Time } from "../../components/Values";
import { count, words } from "../../format";
import { Link, taskPath } from "../../router";
import { pretty } from "./shared";

type Delivery = Schemas["Delivery"];
const statuses: Delivery["status"][] = ["pending", "sending", "delivered", "failed", "uncertain"];

interface Props {
  title: string;
  note?: string;
  integration?: string;
  task?: string;
  /** Without it, the user chooses. */
  status?: Delivery["status"];
}

export function Deliveries({ title, note, integration, task, status }: Props): ReactElement {
  const [{ cursor, chosen }, setView] = useState({ cursor: "", chosen: status });
  const deliveries = useResource(
    `deliveries ${integration} ${task} ${chosen} ${cursor}`,
    () => api("GET /api/v1/deliveries", { query: { limit: 20, cursor, integration, task_id: task, status: chosen } }),
    { pollSeconds: 3 },
  );
  const filter = (
    <select
      aria-label="Delivery status"
      onChange={({ target }) => setView({ cursor: "", chosen: statuses.find((one) => one === target.value) })}
    >
      <option value="">Any status</option>
      {statuses.map((one) => (
        <option key={one}>{one}</option>
      ))}
    </select>
  );
  return (
    <Card title={title} note={note} actions={!status && filter}>
      <Loaded resource={deliveries}>
        {(page) => (
          <>
            <Table
              label={title}
              rows={page.deliveries}
              rowKey={(one) => one.delivery_id}
              empty={chosen ? `No delivery is ${chosen}.` : "No recent deliveries."}
              columns={[
                {
                  header: "Action",
                  kind: "main",
                  cell: (one) => (
                    <>
                      <Link className="strong" to={`/integrations/-/deliveries/${one.delivery_id}`}>
                        {one.integration ?? one.platform}: {words(one.action)}
                      </Link>
                      <span className="muted small block">{one.error}</span>
                    </>
                  ),
                },
                { header: "Status", cell: (one) => <Badge status={one.status} /> },
                { header: "Attempts", kind: "number", cell: (one) => count(one.attempts) },
                { header: "Created", kind: "number", cell: (one) => <Time value={one.created_at} /> },
                status === "uncertain" && {
                  header: "Actions",
                  kind: "actions",
                  cell: (one) => <Decisions delivery={one} className="small" />,
                },
              ]}
            />
            <Pager cursor={cursor} next={page.next_cursor} onChange={(cursor) => setView({ cursor, chosen })} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Decisions({ delivery, className }: { delivery: Delivery; className?: string }): ReactElement | null {
  const { status, delivery_id } = delivery;
  if (!useAccount().may("integration:use") || status === "sending") return null;
  const path = { delivery_id };
  async function redeliver(_: unknown, idempotencyKey: string): Promise<string> {
    await api("POST /api/v1/deliveries/{delivery_id}/redeliver", { path, idempotencyKey });
    return "Queued the delivery.";
  }
  const resolve = (status: "delivered" | "failed") => async (_: unknown, idempotencyKey: string) => {
    await api("POST /api/v1/deliveries/{delivery_id}/resolve", { path, body: { status }, idempotencyKey });
    return `Marked the delivery as ${status}.`;
  };
  return (
    <>
      {status !== "pending" && (
        <DialogButton className={className} label="Send again" title="Send it again?" onConfirm={redeliver}>
          <p>{status === "failed" ? "It is tried again." : "If it has happened before, it may happen twice."}</p>
        </DialogButton>
      )}
      {status === "uncertain" && (
        <DialogButton
          className={className}
          label="Mark delivered"
          title="Mark it as delivered?"
          onConfirm={resolve("delivered")}
        >
          <p>Do this if you have seen it on the platform.</p>
        </DialogButton>
      )}
      {(status === "uncertain" || status === "pending") && (
        <DialogButton
          className={className}
          label="Discard"
          title="Discard the delivery?"
          isDestructive
          onConfirm={resolve("failed")}
        >
          <p>It is marked as failed, and not sent again.</p>
        </DialogButton>
      )}
    </>
  );
}

function readable(body: string): string {
  try {
    return pretty(JSON.parse(body));
  } catch {
    return body;
  }
}

export function DeliveryPage({ id }: { id: string }): ReactElement {
  const delivery = useResource(id, () => api("GET /api/v1/deliveries/{delivery_id}", { path: { delivery_id: id } }), {
    pollSeconds: 3,
  });
  return (
    <Loaded resource={delivery}>
      {(one) => (
        <Page
          title={`${one.integration ?? one.platform}: ${words(one.action)}`}
          subtitle={<Badge status={one.status} />}
          actions={<Decisions delivery={one} />}
        >
          {one.error && <Notice tone={one.status === "failed" ? "bad" : "warning"}>{one.error}</Notice>}
          <Card title="Delivery">
            <Facts
              items={{
                ID: one.delivery_id,
                Integration: one.integration_id && (
                  <Link to={`/integrations/${one.integration_id}`}>{one.integration_id}</Link>
                ),
                Task: one.task_id && <Link to={taskPath(one.task_id)}>{one.task_id}</Link>,
                Source: one.source,
                Marker: one.marker,
                Attempts: one.attempts,
                Created: <Time value={one.created_at} />,
                "Next attempt": one.next_attempt_at && <Time value={one.next_attempt_at} />,
              }}
            />
            <CodeBlock
              label="parameters and result"
              text={pretty({ parameters: one.parameters, result: one.result })}
            />
          </Card>
          <Card title="Requests and responses" note="The last eight. Bodies are shortened, and credentials are masked.">
            {!one.exchanges?.length && <Empty>Nothing has been sent.</Empty>}
            {one.exchanges?.map((exchange) => (
              <div className="stack" key={exchange.time + exchange.url}>
                <h3 className="mono">
                  {exchange.method} {exchange.url}
                </h3>
                {exchange.request_body && <CodeBlock label="request" text={readable(exchange.request_body)} />}
                <p>
                  {exchange.error ?? `Status ${exchange.status}`} after {count(exchange.duration_ms)} ms,{" "}
                  <Time value={exchange.time} />
                </p>
                {exchange.response_body && <CodeBlock label="response" text={readable(exchange.response_body)} />}
              </div>
            ))}
          </Card>
        </Page>
      )}
    </Loaded>
  );
}

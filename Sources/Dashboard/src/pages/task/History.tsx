import type { ReactElement } from "react";
import { read } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { Loaded, Notice } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { dateTime, none, words } from "../../format";

function detail({ data }: Schemas["Event"]): string {
  const failure = data.error_details as { message?: string } | undefined;
  return [data.step, data.decided_by && `by ${data.decided_by}`, data.reason, data.subject, failure?.message]
    .filter(Boolean)
    .join(" · ");
}

export function History({ id }: { id: string }): ReactElement {
  const history = useResource(
    id,
    () => read("GET /api/v1/tasks/{task_id}/events", { path: { task_id: id }, query: { limit: 1000 } }),
    { channel: `task:${id}` },
  );
  return (
    <Card title="Events">
      <Loaded resource={history}>
        {({ events, partial, total }) => (
          <>
            {partial && <Notice>Some events are missing, because PostgreSQL is or was unavailable.</Notice>}
            {events.length < total && <Notice>{`These are the first ${events.length} of ${total} events.`}</Notice>}
            <Table
              label="Events"
              rows={events}
              rowKey={(event) => `${event.epoch} ${event.offset}`}
              empty="No events are stored for this task."
              columns={[
                {
                  header: "Event",
                  kind: "main",
                  cell: (event) => (
                    <>
                      <span className="strong">{words(event.event)}</span>{" "}
                      <span className="muted">{detail(event)}</span>
                    </>
                  ),
                },
                { header: "Node", cell: ({ data }) => `${data.node ?? none}` },
                { header: "Attempt", kind: "number", cell: ({ data }) => `${data.attempt ?? none}` },
                { header: "Time", kind: "number", cell: (event) => dateTime(event.occurred_at) },
              ]}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

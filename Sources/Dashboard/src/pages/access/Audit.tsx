import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useResource } from "../../api/useResource";
import { ActionButton } from "../../components/Dialog";
import { Loaded, Notice } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Pager, Table } from "../../components/Table";
import { TextFilter } from "../../components/TextFilter";
import { Badge, Time } from "../../components/Values";
import { none, plural } from "../../format";
import { navigate, useLocation, withQuery } from "../../router";

async function verify(): Promise<string> {
  const verdict = await api("GET /api/v1/audit/verify", {});
  if (!verdict.sound)
    throw new Error(`The chain is broken at record ${verdict.first_broken}: ${verdict.detail ?? verdict.reason}`);
  return `The chain of ${plural(verdict.sound_records, "record")} is intact.`;
}

export function Audit(): ReactElement {
  const { query } = useLocation();
  const [actor, action, cursor] = ["actor", "action", "cursor"].map((name) => query.get(name) ?? undefined);
  // Not polled: each read of the audit log adds a record to it.
  const log = useResource(`${query}`, () => api("GET /api/v1/audit", { query: { actor, action, cursor, limit: 50 } }));
  return (
    <Card
      title="Audit log"
      actions={
        <>
          <button type="button" onClick={log.reload}>
            Refresh
          </button>
          <ActionButton label="Verify the chain" onClick={verify} />
        </>
      }
    >
      <div className="filters">
        <TextFilter name="actor" label="Actor" placeholder="Anyone" />
        <TextFilter name="action" label="Action" placeholder="Such as auth.login" />
      </div>
      <Loaded resource={log}>
        {({ records, partial, next_cursor }) => (
          <>
            {partial && <Notice>Only recent records are listed, because PostgreSQL is unavailable.</Notice>}
            <Table
              label="Audit log"
              rows={records}
              rowKey={(record) => record.number}
              empty="No record matches."
              columns={[
                {
                  header: "Action",
                  kind: "main",
                  cell: (record) => (
                    <>
                      <span className="strong">{record.action}</span>{" "}
                      <span className="muted small">{record.resource}</span>
                      {/* A checkpoint's details are its signature. */}
                      {record.action !== "audit.checkpoint" && (
                        <span className="muted small block">{record.details}</span>
                      )}
                    </>
                  ),
                },
                { header: "Actor", cell: (record) => record.actor || none },
                {
                  header: "Result",
                  cell: (record) => (
                    <Badge
                      status={record.result}
                      label={record.result + ((record.count ?? 1) > 1 ? ` × ${record.count}` : "")}
                    />
                  ),
                },
                { header: "Address", cell: (record) => record.address || none },
                { header: "Time", kind: "number", cell: (record) => <Time value={record.occurred_at} /> },
              ]}
            />
            <Pager cursor={cursor} next={next_cursor} onChange={(next) => navigate(withQuery({ cursor: next }))} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

import type { ReactElement } from "react";
import { allPages, api } from "../../api/client";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { Loaded } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { count, dollars } from "../../format";
import { LimitEditor } from "./LimitEditor";

/** The alert AmasBudgetNearlySpent has the same threshold. */
const NEARLY_SPENT = 0.8;

function Budget({ spent, limit }: { spent: number; limit: number | null }): ReactElement {
  if (limit === null) return <span className="muted">No limit</span>;
  return (
    <span className={spent >= limit ? "error" : undefined}>
      {dollars(spent)} of {dollars(limit)}
      {spent >= limit * NEARLY_SPENT && (
        <span className="small strong block">{spent >= limit ? "Spent" : "Nearly spent"}</span>
      )}
    </span>
  );
}

export function Limits(): ReactElement {
  const mayChange = useAccount().may("user:admin");
  const limits = useResource(
    "limits",
    () =>
      allPages(
        (query) => api("GET /api/v1/usage/limits", { query }),
        (page) => page.limits,
      ),
    { pollSeconds: 5 },
  );
  return (
    <Card
      title="Limits"
      note="The spend of each key or team, whatever the time range and the filters"
      actions={mayChange && <LimitEditor />}
    >
      <Loaded resource={limits}>
        {(rows) => (
          <Table
            label="Limits"
            rows={rows}
            rowKey={({ key, team }) => `${key}/${team}`}
            empty="No key or team has limits."
            columns={[
              {
                header: "Key or team",
                kind: "main",
                cell: ({ key, user, team, models, require_prices }) => (
                  <>
                    {team ? `Team ${team}` : `Key ${key} (${user ?? "expired"})`}
                    <span className="muted small block">{models ? models.join(", ") || "No model" : "All models"}</span>
                    {require_prices && <span className="muted small block">Only models with a price</span>}
                  </>
                ),
              },
              {
                header: "Today",
                kind: "number",
                cell: (row) => <Budget spent={row.spent_today_usd} limit={row.daily_usd} />,
              },
              {
                header: "This month",
                kind: "number",
                cell: (row) => <Budget spent={row.spent_this_month_usd} limit={row.monthly_usd} />,
              },
              { header: "Tokens per minute", kind: "number", cell: (row) => count(row.tokens_per_minute) },
              mayChange && { header: "Actions", kind: "actions", cell: (row) => <LimitEditor limits={row} /> },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

import type { ReactElement } from "react";
import { useAccount } from "../../api/session";
import { Field } from "../../components/Form";
import { Card, Page } from "../../components/Layout";
import { TextFilter } from "../../components/TextFilter";
import { Link, navigate, useLocation, withQuery } from "../../router";
import { type ConversationFilters, ConversationTable } from "./ConversationTable";
import { customerPath } from "./names";

const statuses = [
  { status: "failed", label: "Failed" },
  { status: "waiting_approval", label: "Waiting for approval" },
] as const;

export function Conversations(): ReactElement {
  const account = useAccount();
  const { query } = useLocation();
  const filters: ConversationFilters = {
    key: query.get("key") ?? undefined,
    customer: query.get("customer") ?? undefined,
    agent: query.get("agent") ?? undefined,
    status: statuses.find(({ status }) => status === query.get("status"))?.status,
  };
  const isSearch = filters.key || filters.customer || filters.status;
  return (
    <Page title="Conversations">
      <div className="filters">
        <TextFilter name="key" label="Key" placeholder="The exact key" />
        <TextFilter name="customer" label="Customer" placeholder="The exact label" />
        <TextFilter name="agent" label="Agent" />
        <Field label="Status">
          <select
            value={filters.status ?? ""}
            onChange={({ target }) => navigate(withQuery({ status: target.value, cursor: "" }))}
          >
            <option value="">Any</option>
            {statuses.map(({ status, label }) => (
              <option key={status} value={status}>
                {label}
              </option>
            ))}
          </select>
        </Field>
      </div>
      <Card
        title="All that you may use"
        actions={
          // A customer may have tasks and files without any conversation.
          filters.customer && (
            <Link to={customerPath(filters.customer, { user: account.name })}>
              Open your own customer with this label
            </Link>
          )
        }
      >
        <ConversationTable
          filters={filters}
          empty={isSearch ? "No conversation matches." : "There are no conversations. Start one with: amas chat AGENT"}
        />
      </Card>
    </Page>
  );
}

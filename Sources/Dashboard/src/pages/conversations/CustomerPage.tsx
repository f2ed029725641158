import type { ReactElement } from "react";
import { api } from "../../api/client";
import { orMissing } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { scopeNote, thirtyDays, useUsage } from "../../api/usage";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { ErrorNotice, Notice } from "../../components/Feedback";
import { Card, Page, Stat, Stats } from "../../components/Layout";
import { count, dollars, plural } from "../../format";
import { revealed } from "../../json";
import { useLocation } from "../../router";
import { ConversationTable } from "./ConversationTable";
import { ownerQuery, ownerText } from "./names";

/** The conversations and the cost of one owner's customer, and its erasure. */
export function CustomerPage(): ReactElement {
  const account = useAccount();
  const { query } = useLocation();
  const customer = query.get("customer") ?? "";
  // Without an owner, the list would have the conversations of other owners, which the erasure leaves.
  const owner = ownerQuery({ team: query.get("team"), user: query.get("user") ?? account.name });
  const request = { path: { customer_id: customer }, query: owner };
  const mayErase = account.may("task:delete");
  const usageOwner = owner.team ? { customer_team: owner.team } : { customer_user: owner.user ?? "" };
  const usage = useUsage(thirtyDays, { customer, ...usageOwner });
  const erasure = useResource(
    mayErase ? JSON.stringify(request) : undefined,
    () => orMissing(api("GET /api/v1/customers/{customer_id}", request)),
    { pollSeconds: 3 },
  );

  async function erase(): Promise<string> {
    const { status } = await api("DELETE /api/v1/customers/{customer_id}", request);
    return status === "finished" ? "The customer is erased." : "The erasure has started.";
  }

  if (!customer) return <Notice tone="bad">The address names no customer.</Notice>;
  const totals = usage.data?.totals;
  return (
    <Page
      title={`Customer ${revealed(customer)}`}
      subtitle={ownerText(owner)}
      actions={
        mayErase && (
          <DialogButton label="Erase" title="Erase this customer?" isDestructive onConfirm={erase}>
            <p>
              All conversations, tasks and files of the customer <strong>{revealed(customer)}</strong> of{" "}
              {ownerText(owner)} are deleted for good, and its tokens are revoked.
            </p>
          </DialogButton>
        )
      }
    >
      <ErrorNotice error={erasure.error} />
      {erasure.data && <ErasureNotice erasure={erasure.data} />}
      <ErrorNotice error={usage.error} />
      {totals && (
        <Stats>
          <Stat label="Model spend" value={dollars(totals.cost_usd)} note={`30 days, ${scopeNote(usage.data)}`} />
          <Stat label="Calls" value={count(totals.calls)} note={`${count(totals.failed_calls)} failed`} />
        </Stats>
      )}
      <Card title="Conversations">
        <ConversationTable filters={{ customer, ...owner }} empty="This customer has no conversations." />
      </Card>
    </Page>
  );
}

function ErasureNotice({ erasure }: { erasure: Schemas["CustomerErasure"] }): ReactElement {
  const { status, conversations, tasks, files, tokens } = erasure;
  const erased = [
    plural(conversations, "conversation"),
    plural(tasks, "task"),
    plural(files, "file"),
    plural(tokens, "token"),
  ].join(", ");
  if (status === "finished") return <Notice tone="good">The last erasure has finished: {erased}.</Notice>;
  return <Notice>The erasure is running, and new work of this customer is refused. So far: {erased}.</Notice>;
}

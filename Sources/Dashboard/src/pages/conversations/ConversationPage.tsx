import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Files } from "../../components/Files";
import { Card, Page } from "../../components/Layout";
import { type Message, MessageBox } from "../../components/MessageBox";
import { Pager } from "../../components/Table";
import { CodeBlock } from "../../components/Values";
import { exactText, revealed } from "../../json";
import { navigate, useLocation, withQuery } from "../../router";
import { BrowserAccess } from "./BrowserAccess";
import { EditState } from "./EditState";
import { HistoryCard } from "./HistoryCard";
import { CustomerLink, ownerText } from "./names";
import { Turn, type TurnSummary } from "./Turn";

const turnsPerPage = 20;

/** The cluster decides in the end, because it also knows the turns on other pages. */
function canRetry(turn: TurnSummary, turns: TurnSummary[]): boolean {
  const isSuperseded = (later: TurnSummary): boolean =>
    later.retries === turn.task_id || (later.number > turn.number && later.status === "completed" && !later.taken_by);
  return (turn.status === "failed" || turn.status === "cancelled") && !turns.some(isSuperseded);
}

export function ConversationPage({ agent }: { agent: string }): ReactElement {
  const account = useAccount();
  const { query } = useLocation();
  const path = { agent_id: agent, key: query.get("key") ?? "" };
  const owner = { team: query.get("team") ?? undefined, user: query.get("user") ?? undefined };
  const before = query.get("before") ?? "";

  const conversation = useResource(
    `${query}`,
    async () => {
      const [stored, { turns }] = await Promise.all([
        api("GET /api/v1/agents/{agent_id}/conversations/{key}", { path, query: owner }),
        api("GET /api/v1/agents/{agent_id}/conversations/{key}/turns", {
          path,
          query: { ...owner, limit: turnsPerPage, before: Number(before) || undefined },
        }),
      ]);
      return { stored, turns: turns.reverse() };
    },
    { pollSeconds: 2 },
  );

  async function send({ value, files }: Message, idempotencyKey: string): Promise<void> {
    const body = { value, files: files.length > 0 ? files : undefined };
    await api("POST /api/v1/agents/{agent_id}/conversations/{key}/messages", {
      path,
      query: owner,
      body,
      idempotencyKey,
    });
    if (before) navigate(withQuery({ before: "" }));
  }

  async function retry(task_id: string): Promise<string> {
    await api("POST /api/v1/agents/{agent_id}/conversations/{key}/retry", { path, query: owner, body: { task_id } });
    if (before) navigate(withQuery({ before: "" }));
    return "The message runs again in a new turn.";
  }

  async function erase(): Promise<string> {
    await api("DELETE /api/v1/agents/{agent_id}/conversations/{key}", { path, query: owner });
    navigate(`/conversations?${new URLSearchParams({ agent })}`, { replace: true });
    return "The conversation is deleted.";
  }

  async function acceptLoss(): Promise<string> {
    await api("POST /api/v1/agents/{agent_id}/conversations/{key}/accept-loss", { path, query: owner });
    return "The conversation accepts turns again.";
  }

  const oldest = conversation.data?.turns[0]?.number ?? 1;
  const summary = conversation.data?.stored;
  return (
    <Page
      title={revealed(path.key)}
      subtitle={
        <span>
          {[agent, ownerText(owner)].filter(Boolean).join(" · ")}
          {summary?.customer && (
            <>
              {" · Customer "}
              <CustomerLink customer={summary.customer} owner={summary} />
            </>
          )}
        </span>
      }
      actions={
        account.may("task:delete") && (
          <DialogButton label="Delete" title="Delete this conversation?" isDestructive onConfirm={erase}>
            <p>Its state, history and turns are deleted for good.</p>
          </DialogButton>
        )
      }
    >
      <Loaded resource={conversation}>
        {({ stored, turns }) => (
          <>
            {stored.state_lost && (
              <Card
                title="State lost"
                actions={
                  <DialogButton label="Accept loss" title="Continue from the older state?" onConfirm={acceptLoss}>
                    <p>The agent will not remember the lost turns, and may repeat their effects.</p>
                  </DialogButton>
                }
              >
                <p>
                  This conversation may have lost turns in a restore or a failover of PostgreSQL. New turns fail until
                  you accept the state below.
                </p>
              </Card>
            )}
            <Card title="Turns">
              <div className="stack">
                <Pager
                  cursor={before}
                  next={oldest > 1 ? `${oldest}` : null}
                  onChange={(number) => navigate(withQuery({ before: number }))}
                />
                {turns.map((turn) => (
                  <Turn
                    key={turn.task_id}
                    turn={turn}
                    onRetry={
                      account.may("task:create") && canRetry(turn, turns) ? () => retry(turn.task_id) : undefined
                    }
                  />
                ))}
                {account.may("task:create") && <MessageBox conversation={{ path, owner }} onSend={send} />}
              </div>
            </Card>
            <Card
              title="State"
              actions={account.may("task:create") && <EditState name={{ path, owner }} conversation={stored} />}
            >
              <CodeBlock label="state" text={exactText(stored.state ?? {})} />
              <Files value={stored.state} />
            </Card>
            <HistoryCard name={{ path, owner }} />
            {account.may("task:create") && <BrowserAccess name={{ agent, key: path.key, ...owner }} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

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
import { HistoryCard } from "./HistoryCard";
import { Turn } from "./Turn";

const turnsPerPage = 20;

export function ConversationPage({ agent }: { agent: string }): ReactElement {
  const account = useAccount();
  const { query } = useLocation();
  const path = { agent_id: agent, key: query.get("key") ?? "" };
  const owner = { team: query.get("team") ?? undefined, user: query.get("user") ?? undefined };
  const before = query.get("before") ?? "";

  const conversation = useResource(
    `${query}`,
    async () => {
      const [{ state, state_lost }, { turns }] = await Promise.all([
        api("GET /api/v1/agents/{agent_id}/conversations/{key}", { path, query: owner }),
        api("GET /api/v1/agents/{agent_id}/conversations/{key}/turns", {
          path,
          query: { ...owner, limit: turnsPerPage, before: Number(before) || undefined },
        }),
      ]);
      return { state, isLost: state_lost, turns: turns.reverse() };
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
  return (
    <Page
      title={revealed(path.key)}
      subtitle={[agent, owner.team ? `Team ${owner.team}` : owner.user].filter(Boolean).join(" · ")}
      actions={
        account.may("task:delete") && (
          <DialogButton label="Delete" title="Delete this conversation?" isDestructive onConfirm={erase}>
            <p>Its state, history and turns are deleted for good.</p>
          </DialogButton>
        )
      }
    >
      <Loaded resource={conversation}>
        {({ state, isLost, turns }) => (
          <>
            {isLost && (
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
                  <Turn key={turn.task_id} turn={turn} />
                ))}
                {account.may("task:create") && <MessageBox conversation={{ path, owner }} onSend={send} />}
              </div>
            </Card>
            <Card title="State">
              <CodeBlock label="state" text={exactText(state ?? {})} />
              <Files value={state} />
            </Card>
            <HistoryCard name={{ path, owner }} />
            {account.may("task:create") && <BrowserAccess name={{ agent, key: path.key, ...owner }} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

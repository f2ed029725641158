import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useResource } from "../../api/useResource";
import { Loaded } from "../../components/Feedback";
import { Card, Page } from "../../components/Layout";
import { Pager, Table } from "../../components/Table";
import { TextFilter } from "../../components/TextFilter";
import { Time } from "../../components/Values";
import { count } from "../../format";
import { Link, navigate, useLocation, withQuery } from "../../router";

interface Name {
  agent: string;
  key: string;
  user: string | null;
  team: string | null;
}

function conversationPath({ agent, key, user, team }: Name): string {
  const query = new URLSearchParams(team ? { key, team } : { key, user: user ?? "" });
  return `/conversations/${encodeURIComponent(agent)}?${query}`;
}

export function Conversations(): ReactElement {
  const { query } = useLocation();
  const agent = query.get("agent") ?? undefined;
  const cursor = query.get("cursor") ?? undefined;
  const page = useResource(`${query}`, () => api("GET /api/v1/conversations", { query: { agent, cursor } }), {
    pollSeconds: 5,
  });
  return (
    <Page title="Conversations">
      <Card title="All that you may use" actions={<TextFilter name="agent" label="Agent" />}>
        <Loaded resource={page}>
          {({ conversations, next_cursor, unreadable }) => (
            <>
              {unreadable > 0 && <p className="error">{count(unreadable)} more cannot be decrypted.</p>}
              <Table
                label="Conversations"
                rows={conversations}
                rowKey={conversationPath}
                empty="There are no conversations. Start one with: amas chat AGENT"
                columns={[
                  {
                    header: "Key",
                    kind: "main",
                    cell: (row) => <Link to={conversationPath(row)}>{row.key}</Link>,
                  },
                  { header: "Agent", cell: (row) => row.agent },
                  { header: "Owner", cell: ({ user, team }) => (team ? `Team ${team}` : user) },
                  { header: "Turns", kind: "number", cell: (row) => count(row.turns) },
                  { header: "State", cell: (row) => (row.state_lost ? "May be outdated" : "Current") },
                  { header: "Last activity", cell: (row) => <Time value={row.updated_at} /> },
                ]}
              />
              <Pager cursor={cursor ?? ""} next={next_cursor} onChange={(to) => navigate(withQuery({ cursor: to }))} />
            </>
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

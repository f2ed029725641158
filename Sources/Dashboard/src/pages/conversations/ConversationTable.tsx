import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Options } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { describe, Loaded } from "../../components/Feedback";
import { Pager, Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { count } from "../../format";
import { navigate, useLocation, withQuery } from "../../router";
import { ConversationLink, CustomerLink, conversationPath, ownerQuery, ownerText } from "./names";
import { textOf } from "./Turn";

type Summary = Schemas["ConversationSummary"];

export type ConversationFilters = NonNullable<Options<"GET /api/v1/conversations">["query"]>;

/** Each row costs a request for its last message. */
const pageSize = 20;
const shownCharacters = 300;

/** A page of the conversations that match the filters. Its cursor is in the URL. */
export function ConversationTable({ filters, empty }: { filters: ConversationFilters; empty: string }): ReactElement {
  const cursor = useLocation().query.get("cursor") ?? "";
  const query = { ...filters, limit: pageSize, cursor };
  const page = useResource(JSON.stringify(query), () => api("GET /api/v1/conversations", { query }), {
    pollSeconds: 5,
  });
  return (
    <Loaded resource={page}>
      {({ conversations, next_cursor, unreadable }) => (
        <>
          {unreadable > 0 && <p className="error">{count(unreadable)} more cannot be decrypted.</p>}
          <Table
            label="Conversations"
            rows={conversations}
            rowKey={conversationPath}
            empty={next_cursor ? "None of the newer conversations matches. Older ones may." : empty}
            columns={[
              {
                header: "Key and last message",
                kind: "main",
                cell: (row) => (
                  <>
                    <ConversationLink name={row} />
                    <LastMessage conversation={row} />
                  </>
                ),
              },
              {
                header: "Customer",
                cell: (row) => row.customer && <CustomerLink customer={row.customer} owner={row} />,
              },
              { header: "Agent", cell: (row) => row.agent },
              { header: "Owner", cell: ownerText },
              { header: "Turns", kind: "number", cell: (row) => count(row.turns) },
              {
                header: "Status",
                cell: (row) => (
                  <>
                    <Badge status={row.status} />
                    {row.state_lost && <span className="small error block">State may be outdated</span>}
                  </>
                ),
              },
              { header: "Last activity", cell: (row) => <Time value={row.updated_at} /> },
            ]}
          />
          <Pager cursor={cursor} next={next_cursor} onChange={(to) => navigate(withQuery({ cursor: to }))} />
        </>
      )}
    </Loaded>
  );
}

/** It is read again only when the conversation has changed. */
function LastMessage({ conversation }: { conversation: Summary }): ReactElement {
  const { agent, key, turns, queued_turns } = conversation;
  const { data, error } = useResource(`${turns} ${queued_turns}`, () =>
    api("GET /api/v1/agents/{agent_id}/conversations/{key}/turns", {
      path: { agent_id: agent, key },
      query: { ...ownerQuery(conversation), limit: 1 },
    }),
  );
  const last = data?.turns[0];
  const text = last && (textOf(last.message).slice(0, shownCharacters) || "(no text)");
  return <span className="muted small clamp">{text ?? (error && describe(error))}</span>;
}

import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { ConversationName } from "../../api/files";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { Empty, Loaded } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { ReadableValue } from "../../components/ReadableValue";
import { Pager } from "../../components/Table";

const itemsPerPage = 20;

/** What the agent remembers. It is read only once the user opens it. */
export function HistoryCard({ name }: { name: ConversationName }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <Card title="History">
      <details onToggle={({ target, currentTarget }) => target === currentTarget && setOpen(currentTarget.open)}>
        <summary>The items that the agent has stored</summary>
        {isOpen && <Items name={name} />}
      </details>
    </Card>
  );
}

/** The page of items that ends before the cursor, or else the newest. */
async function readPage({ path, owner }: ConversationName, cursor: string): Promise<Schemas["ConversationHistory"]> {
  const read = (start: number): Promise<Schemas["ConversationHistory"]> =>
    api("GET /api/v1/agents/{agent_id}/conversations/{key}/history", {
      path,
      query: { ...owner, start, limit: itemsPerPage },
    });
  const end = cursor ? Number(cursor) : (await read(0)).length;
  const page = await read(Math.max(0, end - itemsPerPage));
  return { ...page, items: page.items.slice(0, end - page.start) };
}

function Items({ name }: { name: ConversationName }): ReactElement {
  const [cursor, setCursor] = useState("");
  const page = useResource(cursor, () => readPage(name, cursor), { pollSeconds: 10 });
  return (
    <Loaded resource={page}>
      {({ items, start, length }) => (
        <div className="stack">
          {length === 0 && <Empty>The history is empty.</Empty>}
          <Pager cursor={cursor} next={start > 0 ? `${start}` : null} onChange={setCursor} />
          {items
            .map((item, place) => ({ item, number: start + place + 1 }))
            .map(({ item, number }) => (
              <ReadableValue key={number} label={`item ${number}`} value={item} />
            ))}
        </div>
      )}
    </Loaded>
  );
}

import type { ReactElement } from "react";
import { api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useResource } from "../api/useResource";
import { DialogButton } from "./Dialog";
import { Loaded, Notice } from "./Feedback";
import { Card } from "./Layout";
import { Table } from "./Table";
import { Badge } from "./Values";

type Counts = Schemas["SealedCounts"];
type Key = Schemas["Keyring"]["keys"][number];

const kinds: Array<[keyof Counts, string]> = [
  ["secrets", "Secrets"],
  ["integrations", "Integrations"],
  ["mcp_servers", "MCP servers"],
  ["checkpoints", "Checkpoints"],
  ["resume_data", "Resume data"],
  ["conversations", "Conversations"],
  ["files", "Files"],
];

/** A listing scans the stores, so the writes of a reseal must not repeat it at once. */
const throttleSeconds = 5;

function total(counts: Counts): number {
  return kinds.reduce((sum, [kind]) => sum + counts[kind], 0);
}

async function reseal(): Promise<string> {
  let resealed = 0;
  const failed = new Set<string>();
  let cursor: string | null = null;
  do {
    const pass: Schemas["ResealResult"] = await api("POST /api/v1/keyring/reseal", { body: cursor ? { cursor } : {} });
    resealed += total(pass.resealed);
    for (const failure of pass.failures) failed.add(failure.name);
    cursor = pass.next_cursor;
  } while (cursor);
  const summary = `Values resealed: ${resealed}.`;
  return failed.size ? `${summary} Failed: ${failed.size}; amas keyring reseal prints the reasons.` : summary;
}

export function Keyring(): ReactElement {
  const keyring = useResource("keyring", () => api("GET /api/v1/keyring", {}), { throttleSeconds });
  return (
    <Card
      title="Keyring"
      note="What each key encrypts. Remove a key only if it is unused, and keep a copy for older backups."
      actions={
        <DialogButton label="Reseal" title="Reseal with the first key?" onConfirm={reseal}>
          <p>All stored values are encrypted again. Tasks keep running. Keep this page open until it is done.</p>
        </DialogButton>
      }
    >
      <Loaded resource={keyring}>
        {({ keys, unsealed, unchecked }) => (
          <>
            {unchecked.map((reason) => (
              <Notice key={reason}>The counts may be too low: {reason}</Notice>
            ))}
            {total(unsealed) > 0 && <Notice>Values that are stored unencrypted: {total(unsealed)}.</Notice>}
            <Table
              label="Keys"
              rows={keys}
              rowKey={(key) => key.key_id}
              empty="The cluster has no keyring."
              columns={[
                { header: "Key", kind: "main", cell: (key) => <code>{key.key_id}</code> },
                { header: "Status", cell: (key) => <Badge status={key.status} /> },
                ...kinds.map(([kind, header]) => ({ header, cell: (key: Key) => key.seals[kind] })),
              ]}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

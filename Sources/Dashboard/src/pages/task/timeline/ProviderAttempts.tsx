import type { ReactElement } from "react";
import type { Execution } from "../../../api/resources";
import { Table } from "../../../components/Table";
import { Badge } from "../../../components/Values";
import { count, dollars, duration, words } from "../../../format";

export function ProviderAttempts({ attempts }: { attempts: Execution["provider_attempts"] }): ReactElement {
  return (
    <Table
      label="Provider calls"
      rows={attempts}
      rowKey={(_, index) => index}
      empty={null}
      columns={[
        {
          header: "Provider",
          kind: "main",
          cell: ({ provider, error }) => (
            <>
              <span className="strong">{provider}</span>
              {error && <span className="small error block">{error}</span>}
            </>
          ),
        },
        {
          header: "Outcome",
          cell: (call) => <Badge status={call.error ? "failed" : call.outcome} label={words(call.outcome)} />,
        },
        { header: "Time", kind: "number", cell: (call) => duration(call.elapsed_ms / 1000) },
        { header: "Input tokens", kind: "number", cell: (call) => count(call.tokens?.input) },
        { header: "Output tokens", kind: "number", cell: (call) => count(call.tokens?.output) },
        { header: "Cost", kind: "number", cell: (call) => dollars(call.cost_usd) },
      ]}
    />
  );
}

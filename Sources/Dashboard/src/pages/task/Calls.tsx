import type { ReactElement } from "react";
import type { Execution } from "../../api/resources";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge } from "../../components/Values";
import { count, dollars, duration } from "../../format";

function origin({ step, attempt, node }: Execution): string {
  return `${step}, attempt ${attempt} on ${node ?? "a worker"}`;
}

export function Calls({ executions }: { executions: Execution[] }): ReactElement {
  const calls = executions.flatMap((execution) => execution.provider_attempts.map((call) => ({ ...call, execution })));
  const tools = executions.flatMap((execution) => execution.tools.map((tool) => ({ ...tool, execution })));
  const titled = (title: string, execution: Execution, error?: string): ReactElement => (
    <>
      <span className="strong">{title}</span> <span className="muted small">{origin(execution)}</span>
      {error && <span className="small error block">{error}</span>}
    </>
  );
  return (
    <>
      <Card title="Provider calls">
        <Table
          label="Provider calls"
          rows={calls}
          rowKey={(_, index) => index}
          empty="No provider was called. Without one, agents report from the evidence of their tools."
          columns={[
            {
              header: "Provider",
              kind: "main",
              cell: ({ provider, execution, error }) =>
                titled(
                  provider === execution.provider ? `${provider} / ${execution.model}` : provider,
                  execution,
                  error,
                ),
            },
            {
              header: "Outcome",
              cell: (call) => (
                <Badge status={call.error ? "failed" : call.outcome} label={call.outcome.replaceAll("_", " ")} />
              ),
            },
            { header: "Time", kind: "number", cell: (call) => duration(call.elapsed_ms / 1000) },
            { header: "Input tokens", kind: "number", cell: (call) => count(call.tokens?.input) },
            { header: "Output tokens", kind: "number", cell: (call) => count(call.tokens?.output) },
            { header: "Cost", kind: "number", cell: (call) => dollars(call.cost_usd) },
          ]}
        />
      </Card>
      <Card title="Tool runs">
        <Table
          label="Tool runs"
          rows={tools}
          rowKey={(_, index) => index}
          empty="No step has finished."
          columns={[
            { header: "Tool", kind: "main", cell: (tool) => titled(tool.name, tool.execution, tool.error) },
            { header: "Outcome", cell: (tool) => <Badge status={tool.ok ? "ok" : "failed"} /> },
            { header: "Time", kind: "number", cell: (tool) => duration(tool.duration_seconds) },
          ]}
        />
      </Card>
    </>
  );
}

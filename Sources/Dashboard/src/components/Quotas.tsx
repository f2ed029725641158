import type { ReactElement } from "react";
import { api } from "../api/client";
import { useResource } from "../api/useResource";
import { size } from "../format";
import { Link } from "../router";
import { Loaded } from "./Feedback";
import { Card } from "./Layout";
import { Table } from "./Table";

const labels: Record<string, string> = {
  files: "Uploads and large values",
  uploads: "Number of uploads",
  log_lines: "Log lines",
  task_memory: "Memory of tasks (shared)",
  integration_memory: "Events and deliveries",
  task_history: "Disk of waiting tasks (shared)",
  agents: "Agents",
  secrets: "Secrets",
  rules: "Rules",
  schedules: "Schedules",
  integrations: "Integrations",
  mcp_servers: "MCP servers",
};

function amount(value: number | null, unit: string): string {
  if (value === null) return "Unknown";
  return unit === "bytes" ? size(value) : value.toLocaleString("en-US");
}

export function Quotas(): ReactElement {
  const report = useResource("quotas", () => api("GET /api/v1/quotas", {}));
  return (
    <Card title="Your quotas">
      <Loaded resource={report}>
        {({ quotas, largest_tasks }) => (
          <>
            <Table
              label="Quotas"
              rows={quotas}
              rowKey={(quota) => quota.name}
              empty="No quotas."
              columns={[
                { header: "Quota", kind: "main", cell: (quota) => labels[quota.name] ?? quota.name },
                { header: "Used", cell: (quota) => amount(quota.used, quota.unit) },
                { header: "Limit", cell: (quota) => amount(quota.limit, quota.unit) },
              ]}
            />
            {largest_tasks && (
              <Table
                label="Tasks that store most"
                rows={largest_tasks}
                rowKey={(task) => task.task_id}
                empty="None of your tasks has large values, log lines or a history on disk."
                columns={[
                  {
                    header: "Task",
                    kind: "main",
                    cell: (task) => <Link to={`/tasks/${task.task_id}`}>{task.task_id}</Link>,
                  },
                  { header: "Large values", cell: (task) => size(task.value_bytes) },
                  { header: "Log lines", cell: (task) => size(task.log_bytes) },
                  { header: "History", cell: (task) => size(task.history_bytes) },
                ]}
              />
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

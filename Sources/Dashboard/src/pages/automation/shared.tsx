import type { ReactElement } from "react";
import { allPages, api } from "../../api/client";
import { ApiError } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { type Resource, useResource } from "../../api/useResource";
import { ActionButton } from "../../components/Dialog";
import { Notice } from "../../components/Feedback";
import { Badge } from "../../components/Values";
import { Link, taskPath } from "../../router";

export type Integration = Schemas["Integration"];

export function pretty(value: unknown): string {
  return JSON.stringify(value, null, 2);
}

export function parseJSON(text: string, label: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new ApiError(400, "invalid", `${label} is not valid JSON`);
  }
}

export function useIntegrations(): Resource<Integration[]> {
  return useResource(
    "integrations",
    () =>
      allPages(
        (query) => api("GET /api/v1/integrations", { query }),
        (page) => page.integrations,
      ),
    { pollSeconds: 5 },
  );
}

export function usePlatforms(): Resource<Schemas["PlatformList"]> {
  return useResource("platforms", () => api("GET /api/v1/platforms", {}));
}

/** Shown while deliveries, rules and schedules are paused. */
export function PauseNotice(): ReactElement | null {
  const { may } = useAccount();
  const status = useResource("automation", () => api("GET /api/v1/automation", {}), { pollSeconds: 5 }).data;
  if (!status?.paused) return null;
  async function resume(): Promise<string> {
    await api("POST /api/v1/automation/resume", {});
    return "Resumed.";
  }
  return (
    <Notice>
      Deliveries, rules and schedules are paused
      {status.pause_reason === "restore" ? ", because the cluster was restored from a backup. " : ". "}
      {may(["integration:admin", "cluster:admin"]) && (
        <ActionButton className="small" label="Resume" onClick={resume} />
      )}
    </Notice>
  );
}

export function Firing({ firing }: { firing: Schemas["Firing"] }): ReactElement {
  return (
    <span className="block">
      <Badge status={firing.delivery_status ?? firing.outcome} />{" "}
      {firing.task_id && <Link to={taskPath(firing.task_id)}>Task</Link>}
      {firing.delivery_id && <Link to={`/integrations/-/deliveries/${firing.delivery_id}`}>Delivery</Link>}
      {firing.error && <span className="small error block">{firing.error}</span>}
    </span>
  );
}

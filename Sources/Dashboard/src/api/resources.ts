import { capitalised, words } from "../format";
import { allPages, read } from "./client";
import type { Schemas } from "./schema";
import { useAccount } from "./session";
import { type Resource, useResource } from "./useResource";

export type Task = Schemas["Task"];
export type Agent = Schemas["Agent"];
export type Execution = Schemas["Execution"];
export type Progress = Schemas["Progress"];
export type AgentResult = Task["agent_results"][string];

export function isFinished(status: Task["status"]): boolean {
  return status === "completed" || status === "failed" || status === "cancelled";
}

/** Takes a task's `execution_metadata`, or an element of a list of children. */
export function costWithChildren(costs: { cost_usd: number; children_cost_usd: number }): number {
  return costs.cost_usd + costs.children_cost_usd;
}

/** A step without a node ran on a worker, unless it ended without running. */
export function isOnWorker({ node, started_at, completed_at }: Execution): boolean {
  return !node && !!started_at && started_at !== completed_at;
}

/** The users' own agents come first. */
export function useAgents(): Resource<Agent[]> {
  const { may } = useAccount();
  return useResource(may("agent:read") ? "agents" : undefined, () =>
    allPages(
      (query) => read("GET /api/v1/agents", { query }),
      (page) => page.agents,
    ).then((agents) => agents.sort((left, right) => Number(left.built_in) - Number(right.built_in))),
  );
}

/** Returns whether the caller has a permission for a task. */
export function useTaskPermission(): (
  permission: "task:create" | "task:cancel" | "task:delete" | "task:execute" | "task:approve",
  task: { created_by?: string; assignee?: string | null },
) => boolean {
  const account = useAccount();
  return (permission, { created_by, assignee }) =>
    account.may(permission) && (account.reaches_all_tasks === true || [created_by, assignee].includes(account.name));
}

const failureTexts: Record<string, string> = {
  agents_failed: "Agent error",
  deadline: "The task missed its deadline",
  max_attempts: "The task used all its attempts",
  poison: "Nodes crashed while running the task",
  dependency_failed: "A task that it depends on did not complete",
  budget: "The task exceeded its budget",
  rejected: "A step was rejected",
  diverged: "The code does not match the task",
  outcome_unknown: "An effect may have happened",
};

export function failureText({ reason, message }: { reason?: string | null; message?: string | null }): string {
  const cause = failureTexts[reason ?? ""] ?? capitalised(words(reason ?? ""));
  // A step's message starts with its ID and a colon, even if nothing follows.
  return message ? `${cause}: ${message.replace(/:\s*$/, "")}` : cause;
}

/** One line of plain text about how a task ended. */
export function outcomeText({ error_details: failure, summary }: Task): string {
  return failure ? failureText(failure) : (summary ?? "").replaceAll("`", "");
}

/** The files that a task was submitted with. A node of an earlier release reports none. */
export function attachedFiles(task: Task): unknown[] {
  return task.files ?? [];
}

import type { ReactNode } from "react";
import { api } from "../../api/client";
import { orMissing } from "../../api/http";
import { type Task, useTaskPermission } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { describe } from "../../components/Feedback";
import { revealed } from "../../json";
import { ConversationLink, CustomerLink } from "./names";

/** The facts that name a task's customer and conversation. They are links if the user may read the conversation. */
export function useOrigin(task: Task): Record<string, ReactNode> {
  const { task_id } = task;
  const { customer } = task.execution_metadata;
  const mayRead = useTaskPermission()("task:execute", task);
  const { data: conversation, error } = useResource(mayRead ? task_id : undefined, () =>
    orMissing(api("GET /api/v1/tasks/{task_id}/conversation", { path: { task_id } })),
  );
  return {
    Customer:
      customer && (conversation ? <CustomerLink customer={customer} owner={conversation} /> : revealed(customer)),
    Conversation: conversation ? <ConversationLink name={conversation} /> : error && describe(error),
  };
}

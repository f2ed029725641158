import type { ReactNode } from "react";
import { api } from "../../api/client";
import { orMissing } from "../../api/http";
import type { Task } from "../../api/resources";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { describe } from "../../components/Feedback";
import { revealed } from "../../json";
import { ConversationLink, CustomerLink } from "./names";

/** The facts that name a task's customer and conversation. They are links if the user may read the conversation. */
export function useOrigin({ task_id, execution_metadata: { customer } }: Task): Record<string, ReactNode> {
  const { may } = useAccount();
  const { data: conversation, error } = useResource(may("task:execute") ? task_id : undefined, () =>
    orMissing(api("GET /api/v1/tasks/{task_id}/conversation", { path: { task_id } })),
  );
  return {
    Customer:
      customer && (conversation ? <CustomerLink customer={customer} owner={conversation} /> : revealed(customer)),
    Conversation: conversation ? <ConversationLink name={conversation} /> : error && describe(error),
  };
}

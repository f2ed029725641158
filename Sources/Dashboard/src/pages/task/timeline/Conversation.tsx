import type { ReactElement } from "react";
import type { Message } from "../../../api/journal";
import { Files } from "../../../components/Files";
import { filesIn } from "../../../files";
import { plural } from "../../../format";

/** A conversation repeats its start in every call, so only its last messages are open. */
const openMessages = 3;

export function MessageText({ message }: { message: Message | undefined }): ReactElement {
  if (!message) return <p className="muted small">This message is not stored.</p>;
  const calls = (message.tool_calls ?? []).map((call) => `${call.name}(${call.arguments})`);
  const lacksFiles = (message.attachments?.length ?? 0) > filesIn(message).length;
  return (
    <div>
      <span className="muted small">
        {message.role}
        {message.attachments && ` · with ${message.attachments.join(", ")}${lacksFiles ? " (not stored)" : ""}`}
      </span>
      {message.reasoning && (
        <details>
          <summary className="small">Reasoning</summary>
          <pre>{message.reasoning}</pre>
        </details>
      )}
      <pre>{[message.text, ...calls].filter(Boolean).join("\n")}</pre>
      <Files value={message} />
    </div>
  );
}

export function Conversation({ ids, messages }: { ids: string[]; messages: Record<string, Message> }): ReactElement {
  // A message can occur twice, so its position is part of its key.
  const all = ids
    .map((id, position) => ({ id, key: `${position} ${id}` }))
    .map(({ id, key }) => <MessageText key={key} message={messages[id]} />);
  const earlier = all.slice(0, -openMessages);
  return (
    <div className="conversation">
      {earlier.length > 0 && (
        <details>
          <summary className="small">{plural(earlier.length, "earlier message")}</summary>
          <div className="conversation">{earlier}</div>
        </details>
      )}
      {all.slice(-openMessages)}
    </div>
  );
}

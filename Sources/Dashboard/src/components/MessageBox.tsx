import { type KeyboardEvent, type ReactElement, useRef, useState } from "react";
import type { ConversationName } from "../api/files";
import { newIdempotencyKey } from "../api/http";
import { useAction } from "../api/useAction";
import type { FileReference } from "../files";
import { parseExact } from "../json";
import { AttachButton, AttachmentList, useAttachments } from "./Attachments";
import { ErrorNotice } from "./Feedback";
import { Field, type FormValues, onSubmit } from "./Form";

export interface Message {
  topic: string;
  value: unknown;
  files: FileReference[];
  /** As the user has typed it. */
  text: string;
}

interface Props {
  topics?: string[];
  /** The owner of the attached files, unless the message is for a task. */
  conversation?: ConversationName;
  onSend: (message: Message, idempotencyKey: string) => Promise<void>;
}

function parsed(text: string): unknown {
  try {
    return parseExact(text);
  } catch {
    throw new Error("The message is not valid JSON");
  }
}

function submitOnEnter(event: KeyboardEvent<HTMLTextAreaElement>): void {
  if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
  event.preventDefault();
  event.currentTarget.form?.requestSubmit();
}

export function MessageBox({ topics, conversation, onSend }: Props): ReactElement {
  const [text, setText] = useState("");
  // Sending the same message again after a failure must not deliver it twice.
  const unconfirmed = useRef({ content: "", key: "" });
  const action = useAction();
  const attachments = useAttachments();
  const hasFiles = attachments.list.length > 0;

  async function send(values: FormValues): Promise<void> {
    const value = values("json") ? parsed(text) : text;
    const body = { topic: values("topic"), value, files: await attachments.upload(conversation) };
    const content = JSON.stringify(body);
    if (unconfirmed.current.content !== content) unconfirmed.current = { content, key: newIdempotencyKey() };
    await onSend({ ...body, text }, unconfirmed.current.key);
    unconfirmed.current.content = "";
    attachments.remove(attachments.list);
    setText((current) => (current.startsWith(text) ? current.slice(text.length) : current));
  }

  return (
    <form
      className={attachments.isOver ? "stack takes-drop" : "stack"}
      {...attachments.dropTarget}
      onSubmit={onSubmit((values) => action.run(() => send(values)))}
    >
      <Field label="Message" hint="Enter sends it. Shift+Enter starts a new line.">
        <textarea
          rows={2}
          value={text}
          onChange={({ target }) => setText(target.value)}
          onKeyDown={submitOnEnter}
          required={!hasFiles}
        />
      </Field>
      <AttachmentList attachments={attachments} />
      {hasFiles && !conversation && (
        <p className="muted small">
          The agent receives an object with the message in <code>value</code> and the files in <code>files</code>.
        </p>
      )}
      <ErrorNotice error={action.error} />
      <div className="row message-options">
        <button type="submit" className="primary" aria-disabled={action.isBusy}>
          Send
        </button>
        <AttachButton attachments={attachments} />
        {topics && (
          <select name="topic" aria-label="Topic" required>
            {topics.length > 1 && <option value="">Choose a topic</option>}
            {topics.map((topic) => (
              <option key={topic} value={topic}>
                Topic: {topic}
              </option>
            ))}
          </select>
        )}
        <label className="check">
          <input type="checkbox" name="json" /> Send as JSON
        </label>
      </div>
    </form>
  );
}

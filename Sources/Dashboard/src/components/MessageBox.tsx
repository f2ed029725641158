import { type KeyboardEvent, type ReactElement, useRef, useState } from "react";
import { newIdempotencyKey } from "../api/http";
import { useAction } from "../api/useAction";
import { parseExact } from "../json";
import { ErrorNotice } from "./Feedback";
import { Field, type FormValues, onSubmit } from "./Form";

export interface Message {
  topic: string;
  value: unknown;
  /** As the user has typed it. */
  text: string;
}

interface Props {
  topics?: string[];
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

export function MessageBox({ topics, onSend }: Props): ReactElement {
  const [text, setText] = useState("");
  // Sending the same message again after a failure must not deliver it twice.
  const unconfirmed = useRef({ content: "", key: "" });
  const action = useAction();

  async function send(values: FormValues): Promise<void> {
    const body = { topic: values("topic"), value: values("json") ? parsed(text) : text };
    const content = JSON.stringify(body);
    if (unconfirmed.current.content !== content) unconfirmed.current = { content, key: newIdempotencyKey() };
    await onSend({ ...body, text }, unconfirmed.current.key);
    unconfirmed.current.content = "";
    setText((current) => (current.startsWith(text) ? current.slice(text.length) : current));
  }

  return (
    <form className="stack" onSubmit={onSubmit((values) => action.run(() => send(values)))}>
      <Field label="Message" hint="Enter sends it. Shift+Enter starts a new line.">
        <textarea
          rows={2}
          value={text}
          onChange={({ target }) => setText(target.value)}
          onKeyDown={submitOnEnter}
          required
        />
      </Field>
      <ErrorNotice error={action.error} />
      <div className="row message-options">
        <button type="submit" className="primary" aria-disabled={action.isBusy}>
          Send
        </button>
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

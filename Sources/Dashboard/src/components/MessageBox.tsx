import { type KeyboardEvent, type ReactElement, useRef, useState } from "react";
import { api } from "../../api/client";
import { newIdempotencyKey } from "../../api/http";
import type { Stream } from "../../api/stream";
import { useAction } from "../../api/useAction";
import { ErrorNotice } from "../../components/Feedback";
import { Field, type FormValues, onSubmit } from "../../components/Form";
import { parseExact, revealed } from "../../json";

interface Props {
  taskID: string;
  topics: string[];
  onSend: Stream["addSent"];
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

export function MessageBox({ taskID, topics, onSend }: Props): ReactElement {
  const [text, setText] = useState("");
  // Sending the same message again after a failure must not deliver it twice.
  const unconfirmed = useRef({ content: "", key: "" });
  const action = useAction();

  async function send(values: FormValues): Promise<void> {
    const body = { topic: values("topic"), value: values("json") ? parsed(text) : text };
    const content = JSON.stringify(body);
    if (unconfirmed.current.content !== content) unconfirmed.current = { content, key: newIdempotencyKey() };
    const idempotencyKey = unconfirmed.current.key;
    // The agent's reply can arrive before the response.
    const withdraw = onSend(idempotencyKey, text);
    try {
      await api("POST /api/v1/tasks/{task_id}/messages", { path: { task_id: taskID }, body, idempotencyKey });
    } catch (error) {
      withdraw();
      throw error;
    }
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
        <select name="topic" aria-label="Topic" required>
          {topics.length > 1 && <option value="">Choose a topic</option>}
          {topics.map((topic) => (
            <option key={topic} value={topic}>
              Topic: {revealed(topic)}
            </option>
          ))}
        </select>
        <label className="check">
          <input type="checkbox" name="json" /> Send as JSON
        </label>
      </div>
    </form>
  );
}

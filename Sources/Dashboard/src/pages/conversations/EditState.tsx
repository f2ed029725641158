import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { ConversationName } from "../../api/files";
import { Dialog } from "../../components/Dialog";
import { Field, type FormValues } from "../../components/Form";
import { exactText, parseExact } from "../../json";

interface Props {
  name: ConversationName;
  conversation: { state: unknown; revision: string };
}

function parsedState(text: string): unknown {
  try {
    return parseExact(text);
  } catch {
    throw new Error("The state is not valid JSON");
  }
}

/** A button and a dialog that replace a conversation's state. */
export function EditState({ name: { path, owner }, conversation }: Props): ReactElement {
  // The version that the user edits: saving fails if a turn or another user has changed it since.
  const [edited, setEdited] = useState<Props["conversation"]>();

  async function save(revision: string, values: FormValues): Promise<string> {
    const body = { revision, state: parsedState(values("state")) };
    await api("PATCH /api/v1/agents/{agent_id}/conversations/{key}", { path, query: owner, body });
    return "The state is saved.";
  }

  return (
    <>
      <button type="button" className="small" onClick={() => setEdited(conversation)}>
        Edit state
      </button>
      {edited && (
        <Dialog
          title="Edit the state"
          confirmLabel="Save"
          onConfirm={(values) => save(edited.revision, values)}
          onClose={() => setEdited(undefined)}
        >
          <Field label="State" hint="The next turn starts from this JSON. Replace or remove any redacted value.">
            <textarea name="state" rows={12} spellCheck={false} defaultValue={exactText(edited.state ?? {})} required />
          </Field>
        </Dialog>
      )}
    </>
  );
}

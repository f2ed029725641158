import type { ReactElement } from "react";
import { api } from "../../api/client";
import { DialogButton } from "../../components/Dialog";
import { Card } from "../../components/Layout";

interface Props {
  name: { agent: string; key: string; team?: string; user?: string };
}

export function BrowserAccess({ name }: Props): ReactElement {
  async function revoke(): Promise<string> {
    await api("POST /api/v1/auth/conversation-tokens/revoke", { body: name });
    return "The tokens are revoked.";
  }

  return (
    <Card title="Browsers">
      <div className="row">
        <p className="muted">Pages with a conversation token do not see the turns that you send here.</p>
        <DialogButton label="Revoke tokens" title="Revoke this conversation's tokens?" isDestructive onConfirm={revoke}>
          <p>Open pages lose access until their application gives them a new token. Running turns go on.</p>
        </DialogButton>
      </div>
    </Card>
  );
}

import type { ReactElement } from "react";
import { allPages, api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { DialogButton } from "../components/Dialog";
import { Loaded } from "../components/Feedback";
import { FileDrop } from "../components/FileDrop";
import { Field, type FormValues } from "../components/Form";
import { Keyring } from "../components/Keyring";
import { Card, Page } from "../components/Layout";
import { Quotas } from "../components/Quotas";
import { Table } from "../components/Table";
import { Time } from "../components/Values";
import { size } from "../format";
import { Link } from "../router";

type Secret = Schemas["Secret"];

export function Inputs(): ReactElement {
  const { may } = useAccount();
  return (
    <Page title="Inputs">
      {may("task:create") && <Uploads />}
      {may(["secret:use", "secret:admin"]) && <Secrets />}
      {may("secret:admin") && <Keyring />}
      {may("task:create") && <Quotas />}
    </Page>
  );
}

function Uploads(): ReactElement {
  const uploads = useResource("uploads", () => api("GET /api/v1/uploads", { query: { limit: 1000 } }));
  async function remove(upload_id: string): Promise<string> {
    await api("DELETE /api/v1/uploads/{upload_id}", { path: { upload_id } });
    return "Deleted the upload.";
  }
  const usage = uploads.data && `${size(uploads.data.used_bytes)} of ${size(uploads.data.quota_bytes)} used.`;
  return (
    <Card title="Your uploads" note={usage}>
      <FileDrop />
      <Loaded resource={uploads}>
        {(page) => (
          <Table
            label="Uploads"
            rows={page.uploads}
            rowKey={(upload) => upload.upload_id}
            empty="No uploads."
            columns={[
              {
                header: "File",
                kind: "main",
                cell: (upload) => (
                  <>
                    <span className="strong">{upload.name}</span>
                    <code className="block">upload:{upload.upload_id}</code>
                  </>
                ),
              },
              { header: "Size", cell: (upload) => size(upload.bytes) },
              { header: "Expires", cell: (upload) => <Time value={upload.expires_at} /> },
              {
                header: "Actions",
                kind: "actions",
                cell: (upload) => (
                  <>
                    <Link to={`/tasks/new?target=upload:${upload.upload_id}`}>New task</Link>
                    <DialogButton
                      className="small"
                      label="Delete"
                      subject={upload.name}
                      title={`Delete ${upload.name}?`}
                      isDestructive
                      onConfirm={() => remove(upload.upload_id)}
                    >
                      <p>Tasks on this file can no longer run again. Their results stay.</p>
                    </DialogButton>
                  </>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function Secrets(): ReactElement {
  const { may, name } = useAccount();
  const secrets = useResource("secrets", () =>
    allPages(
      (query) => api("GET /api/v1/secrets", { query }),
      (page) => page.secrets,
    ),
  );
  async function remove(secret_name: string): Promise<string> {
    await api("DELETE /api/v1/secrets/{secret_name}", { path: { secret_name } });
    return "Deleted the secret.";
  }
  const mayChange = (secret: Secret): boolean =>
    // One without an owner holds an integration's credentials.
    secret.owner !== "" && (may("secret:admin") || (may("secret:write") && secret.owner === name));
  return (
    <Card
      title="Secrets"
      note="Credentials for private git and file URLs. A value cannot be read back."
      actions={may(["secret:write", "secret:admin"]) && <SecretEditor />}
    >
      <Loaded resource={secrets}>
        {(all) => (
          <Table
            label="Secrets"
            rows={all}
            rowKey={(secret) => secret.name}
            empty="No secrets."
            columns={[
              { header: "Secret", kind: "main", cell: (secret) => <span className="strong">{secret.name}</span> },
              { header: "Host", cell: (secret) => secret.host },
              {
                header: "Owner",
                cell: (secret) =>
                  (secret.owner || "an integration") +
                  (secret.revoked_reason ? ` (unusable: ${secret.revoked_reason})` : ""),
              },
              { header: "Shared with", cell: (secret) => secret.users.join(", ") || "no one" },
              { header: "Updated", cell: (secret) => <Time value={secret.updated_at} /> },
              {
                header: "Actions",
                kind: "actions",
                cell: (secret) =>
                  mayChange(secret) && (
                    <>
                      <SecretEditor secret={secret} />
                      <DialogButton
                        className="small"
                        label="Delete"
                        subject={secret.name}
                        title={`Delete ${secret.name}?`}
                        isDestructive
                        onConfirm={() => remove(secret.name)}
                      >
                        <p>Unfinished tasks that need it will fail.</p>
                      </DialogButton>
                    </>
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function SecretEditor({ secret }: { secret?: Secret }): ReactElement {
  async function save(values: FormValues): Promise<string> {
    const body = {
      value: values("value").trim(),
      host: values("host").trim(),
      username: values("username"),
      users: values("users")
        .split(/[\s,]+/)
        .filter(Boolean),
    };
    if (secret) await api("PUT /api/v1/secrets/{secret_name}", { path: { secret_name: secret.name }, body });
    else await api("POST /api/v1/secrets", { body: { ...body, name: values("name") } });
    return "Stored the secret.";
  }
  return (
    <DialogButton
      className={secret ? "small" : "primary"}
      label={secret ? "Replace" : "New secret"}
      subject={secret?.name}
      title={secret ? `Replace ${secret.name}` : "New secret"}
      confirmLabel="Save"
      onConfirm={save}
    >
      {!secret && (
        <Field label="Name">
          <input name="name" required />
        </Field>
      )}
      <Field label="Host" hint="The only server that receives the value, such as github.com.">
        <input name="host" required defaultValue={secret?.host} spellCheck={false} autoCapitalize="none" />
      </Field>
      <Field label="Token or password">
        <input name="value" type="password" required autoComplete="new-password" />
      </Field>
      <Field label="User name on the host" hint="Optional for most tokens.">
        <input name="username" defaultValue={secret?.username} autoComplete="off" />
      </Field>
      <Field label="Share with" hint="AMAS users, separated by commas, or * for all.">
        <input name="users" defaultValue={secret?.users.join(", ")} />
      </Field>
    </DialogButton>
  );
}

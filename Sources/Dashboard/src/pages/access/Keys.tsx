import { type ReactElement, useState } from "react";
import { allPages, api, read } from "../../api/client";
import { type Permission, useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded, Notice } from "../../components/Feedback";
import { Choices, Field, type FormValues } from "../../components/Form";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { CodeBlock, Time } from "../../components/Values";
import { Link, useLocation } from "../../router";
import { StartedWork } from "./StartedWork";

/** The caller's API keys, or with `?user=NAME` those of another user. */
export function Keys(): ReactElement {
  const account = useAccount();
  const name = useLocation().query.get("user") ?? account.name;
  const isOwn = name === account.name;
  const [secret, setSecret] = useState<string | null>();
  const keys = useResource(name, async () =>
    isOwn && !account.user
      ? []
      : allPages(
          (query) =>
            isOwn
              ? read("GET /api/v1/auth/api-keys", { query })
              : read("GET /api/v1/users/{name}/api-keys", { path: { name }, query }),
          (page) => page.api_keys,
        ),
  );
  async function revoke(key_id: string, successor: string): Promise<string> {
    const query = { successor: successor || undefined };
    if (isOwn) await api("DELETE /api/v1/auth/api-keys/{key_id}", { path: { key_id }, query });
    else await api("DELETE /api/v1/users/{name}/api-keys/{key_id}", { path: { name, key_id }, query });
    if (secret?.includes(key_id)) setSecret(undefined);
    return "Revoked the key.";
  }
  const mayCreate = account.credential.kind === "login";
  return (
    <Card
      title={isOwn ? "Your API keys" : `API keys of ${name}`}
      note={isOwn && !mayCreate && "To create a key, log in as a user."}
      actions={isOwn ? mayCreate && <NewKey onCreated={setSecret} /> : <Link to="/access?tab=keys">Your keys</Link>}
    >
      {secret === null && (
        <Notice>The key was created, but the response with its secret was lost. Revoke it and create another.</Notice>
      )}
      {secret && (
        <Notice tone="good">
          <p>Copy the new key now. It is shown only once.</p>
          <CodeBlock label="API key" text={secret} />
        </Notice>
      )}
      <Loaded resource={keys}>
        {(all) => (
          <Table
            label="API keys"
            rows={all}
            rowKey={(key) => key.key_id}
            empty="No API keys."
            columns={[
              {
                header: "Key",
                kind: "main",
                cell: (key) => (
                  <>
                    <span className="strong">{key.title}</span> <code>{key.key_id}</code>
                    <span className="muted small block">{key.scopes.join(", ") || "All permissions of its owner"}</span>
                    {!!key.queues?.length && <span className="muted small block">Queues: {key.queues.join(", ")}</span>}
                    {key.team && <span className="muted small block">Team: {key.team}</span>}
                  </>
                ),
              },
              { header: "Created", cell: (key) => <Time value={key.created_at} /> },
              { header: "Last used", cell: (key) => <Time value={key.last_used_at} /> },
              { header: "Expires", cell: (key) => (key.expires_at ? <Time value={key.expires_at} /> : "never") },
              (isOwn || account.may("user:admin")) && {
                header: "Actions",
                kind: "actions",
                cell: (key) => (
                  <DialogButton
                    className="small"
                    label="Revoke"
                    subject={key.title}
                    title={`Revoke ${key.title}?`}
                    isDestructive
                    onConfirm={(values) => revoke(key.key_id, values("successor"))}
                  >
                    <p>Programs that use this key lose access at once. It has started:</p>
                    <StartedWork name={name} keyId={key.key_id} />
                    <Field
                      label="Successor"
                      hint="It keeps the tasks, secrets, schedules and rules. Without one, they stop."
                    >
                      <select name="successor">
                        <option value="">None</option>
                        {all
                          .filter((other) => other !== key)
                          .map((other) => (
                            <option key={other.key_id} value={other.key_id}>
                              {other.title} ({other.key_id})
                            </option>
                          ))}
                      </select>
                    </Field>
                  </DialogButton>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function NewKey({ onCreated }: { onCreated: (secret: string | null) => void }): ReactElement {
  const account = useAccount();
  // Naming queues grants queue:work, which is of no use without them.
  const permissions = (account.permissions as Permission[]).filter((permission) => permission !== "queue:work");
  const [scopes, setScopes] = useState<Permission[]>([]);
  async function create(values: FormValues, idempotencyKey: string): Promise<undefined> {
    const queues = values("queues")
      .split(/[\s,]+/)
      .filter(Boolean);
    const body = {
      title: values("title"),
      scopes: scopes.length ? scopes : undefined,
      queues: queues.length ? queues : undefined,
      team: values("team") || undefined,
      lifetime_seconds: Number(values("days")) * 86_400 || undefined,
    };
    onCreated((await api("POST /api/v1/auth/api-keys", { body, idempotencyKey })).key);
    setScopes([]);
    return undefined;
  }
  return (
    <DialogButton className="primary" label="New key" title="New API key" confirmLabel="Create" onConfirm={create}>
      <Field label="Title">
        <input name="title" required />
      </Field>
      <Field label="Lifetime in days" hint="Empty: the key does not expire.">
        <input name="days" type="number" min={1} defaultValue={90} />
      </Field>
      {!!account.teams?.length && (
        <Field label="Team" hint="It pays for all of the key's calls and tasks, and the key cannot choose another.">
          <select name="team">
            <option value="">Any of yours</option>
            {account.teams.map((team) => (
              <option key={team}>{team}</option>
            ))}
          </select>
        </Field>
      )}
      {account.may("queue:work") && (
        <Field
          label="Worker queues"
          hint="For a worker's key: names separated by commas, or * for all. The key then has queue:work and only the scopes checked below."
        >
          <input name="queues" autoCapitalize="none" spellCheck={false} />
        </Field>
      )}
      <Choices
        legend={`Scopes (none${account.may("queue:work") ? ", and no queue" : ""}: all your permissions)`}
        options={permissions.map((value) => ({ value }))}
        chosen={scopes}
        onChange={setScopes}
      />
    </DialogButton>
  );
}

import type { ReactElement } from "react";
import { allPages, api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Card, Facts } from "../../components/Layout";
import { Table } from "../../components/Table";

/** What a user, or one of the user's API keys, has started. */
export function StartedWork({ name, keyId }: { name: string; keyId?: string }): ReactElement {
  const isOwn = name === useAccount().name;
  const work = useResource(`${name} ${keyId}`, () =>
    isOwn && keyId
      ? api("GET /api/v1/auth/api-keys/{key_id}/work", { path: { key_id: keyId } })
      : api("GET /api/v1/users/{name}/work", { path: { name }, query: { key_id: keyId } }),
  );
  return (
    <Loaded resource={work}>
      {({ tasks, held_tasks, leases, secrets, automation, callbacks }) => (
        <Facts
          items={{
            "Unfinished tasks": `${tasks} (${held_tasks} held)`,
            Leases: `${leases}`,
            Secrets: secrets.join(", ") || "none",
            "Callbacks of held work": callbacks.join(", ") || "none",
            "Schedules and rules":
              automation.map((item) => item.name + (item.paused_reason ? " (paused)" : "")).join(", ") || "none",
          }}
        />
      )}
    </Loaded>
  );
}

export function HeldWork(): ReactElement {
  const users = useResource("held", () =>
    allPages(
      (query) => api("GET /api/v1/held-work", { query }),
      (page) => page.users,
    ),
  );
  const deleteUploads = (
    <DialogButton
      label="Delete uploads"
      title="Delete a deleted user's uploads"
      isDestructive
      onConfirm={(values) =>
        api("DELETE /api/v1/users/{name}/uploads", { path: { name: values("name").trim() } }).then(
          ({ deleted, kept }) => `Deleted ${deleted}, kept ${kept}.`,
        )
      }
    >
      <Field label="User" hint="Uploads that tasks, schedules or rules still need are kept.">
        <input name="name" autoCapitalize="none" required />
      </Field>
    </DialogButton>
  );
  return (
    <Card
      title="Held work"
      note="What a revoked key or user has started waits here for your decision."
      actions={deleteUploads}
    >
      <Loaded resource={users}>
        {(all) => (
          <Table
            label="Held work"
            rows={all}
            rowKey={(user) => user.name}
            empty="Nothing is held."
            columns={[
              { header: "User", kind: "main", cell: (user) => <span className="strong">{user.name}</span> },
              { header: "Tasks", kind: "number", cell: (user) => user.tasks },
              { header: "Schedules and rules", kind: "number", cell: (user) => user.automation },
              { header: "Actions", kind: "actions", cell: (user) => <Decisions name={user.name} /> },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function summary({ tasks, schedules, rules, skipped }: Schemas["DecidedWork"]): string {
  const rest = skipped.length ? ` Still held: ${skipped.join("; ")}` : "";
  return `Tasks: ${tasks}, schedules: ${schedules}, rules: ${rules}.${rest}`;
}

function Decisions({ name }: { name: string }): ReactElement {
  const path = { name };
  return (
    <>
      <DialogButton
        className="small"
        label="Reassign"
        subject={name}
        title={`Reassign the held work of ${name}`}
        onConfirm={(values) =>
          api("POST /api/v1/users/{name}/work/reassign", {
            path,
            body: { to: values("to").trim(), accept_callbacks: values("accept_callbacks") ? true : undefined },
          }).then(summary)
        }
      >
        <StartedWork name={name} />
        <Field label="New owner" hint="The work continues with this user's permissions.">
          <input name="to" autoCapitalize="none" required />
        </Field>
        <label className="check">
          <input name="accept_callbacks" type="checkbox" />
          <span>
            Accept the callbacks
            <span className="muted small block">Results go to the URLs that the revoked user or key has chosen.</span>
          </span>
        </label>
      </DialogButton>
      <DialogButton
        className="small"
        label="Cancel work"
        subject={name}
        title={`Cancel the held work of ${name}?`}
        isDestructive
        onConfirm={() => api("POST /api/v1/users/{name}/work/cancel", { path, body: {} }).then(summary)}
      >
        <p>Held tasks are cancelled. Schedules and rules that a revocation has paused are deleted.</p>
        <StartedWork name={name} />
      </DialogButton>
    </>
  );
}

import { type ReactElement, useState } from "react";
import { allPages, api, read } from "../../api/client";
import { entityTag } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { Dialog, DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Choices, Field, type FormValues } from "../../components/Form";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge } from "../../components/Values";
import { none } from "../../format";
import { Link } from "../../router";
import { StartedWork } from "./StartedWork";

type User = Schemas["User"];
type Role = Schemas["NewUser"]["roles"][number];

const roleHints: Record<Role, string> = {
  viewer: "Reads tasks, agents, statistics and providers",
  user: "Also creates, runs and cancels their own tasks",
  analyst: "Also runs and cancels the tasks of all users",
  manager: "Also manages custom agents and approves steps",
  admin: "Does everything",
  cluster_admin: "Manages members and settings, but sees no tasks",
};

export function Users(): ReactElement {
  const account = useAccount();
  const mayChange = account.may("user:admin");
  const [editing, setEditing] = useState<{ user?: User }>();
  const users = useResource(
    "users",
    () =>
      allPages(
        (query) => read("GET /api/v1/users", { query }),
        (page) => page.users,
      ),
    { pollSeconds: 3 },
  );
  const newUser = mayChange && (
    <button type="button" className="primary" onClick={() => setEditing({})}>
      New user
    </button>
  );
  const actions = (user: User): ReactElement => (
    <>
      <Link
        className="button small"
        aria-label={`Keys of ${user.name}`}
        to={`/access?${new URLSearchParams({ tab: "keys", user: user.name })}`}
      >
        Keys
      </Link>
      {mayChange && (
        <>
          <button type="button" className="small" aria-label={`Edit ${user.name}`} onClick={() => setEditing({ user })}>
            Edit
          </button>
          <DialogButton
            className="small"
            label="Delete"
            subject={user.name}
            title={`Delete ${user.name}?`}
            isDestructive
            onConfirm={() =>
              api("DELETE /api/v1/users/{name}", { path: { name: user.name } }).then(() => `Deleted ${user.name}.`)
            }
          >
            <p>
              {user.name === account.name ? "This is your own account. Your" : "Their"} logins and keys stop working,
              and the name cannot be used again. This stops:
            </p>
            <StartedWork name={user.name} />
          </DialogButton>
        </>
      )}
    </>
  );
  return (
    <Card title="Users" actions={newUser}>
      <Loaded resource={users}>
        {(all) => (
          <Table
            label="Users"
            rows={all}
            rowKey={(user) => user.name}
            empty="No users."
            columns={[
              {
                header: "User",
                kind: "main",
                cell: (user) => (
                  <>
                    <span className="strong">{user.name}</span>{" "}
                    <span className="muted small">
                      {[user.display_name !== user.name && user.display_name, user.email].filter(Boolean).join(" · ")}
                    </span>
                  </>
                ),
              },
              { header: "Roles", cell: (user) => user.roles.join(", ") || none },
              {
                header: "Teams",
                cell: (user) => [...new Set([...(user.teams ?? []), ...(user.group_teams ?? [])])].join(", ") || none,
              },
              {
                header: "Login",
                cell: (user) => (user.identity_provider ? "single sign-on" : user.has_password ? "password" : none),
              },
              { header: "Status", cell: (user) => <Badge status={user.disabled ? "disabled" : "active"} /> },
              { header: "Actions", kind: "actions", cell: actions },
            ]}
          />
        )}
      </Loaded>
      {editing && <UserDialog user={editing.user} onClose={() => setEditing(undefined)} />}
    </Card>
  );
}

function UserDialog({ user, onClose }: { user?: User; onClose: () => void }): ReactElement {
  const [roles, setRoles] = useState((user?.roles ?? ["user"]) as Role[]);
  async function save(values: FormValues, idempotencyKey: string): Promise<string> {
    const body = {
      roles,
      display_name: values("display_name"),
      email: values("email"),
      teams: values("teams")
        .split(/[\s,]+/)
        .filter(Boolean),
      password: values("password") || undefined,
      disabled: !!values("disabled"),
    };
    const saved = user
      ? await api("PATCH /api/v1/users/{name}", { path: { name: user.name }, body, ifMatch: entityTag(user) })
      : await api("POST /api/v1/users", { body: { ...body, name: values("name").trim() }, idempotencyKey });
    return `Saved ${saved.name}.`;
  }
  return (
    <Dialog title={user ? `Edit ${user.name}` : "New user"} confirmLabel="Save" onConfirm={save} onClose={onClose}>
      {!user && (
        <Field label="Name" hint="Lowercase letters, digits and . _ + @ -">
          <input name="name" autoComplete="off" autoCapitalize="none" required />
        </Field>
      )}
      <div className="fields">
        <Field label="Display name">
          <input name="display_name" defaultValue={user?.display_name} />
        </Field>
        <Field label="Email">
          <input name="email" defaultValue={user?.email ?? ""} />
        </Field>
      </div>
      <Field label="Password" hint={`At least 12 characters. Empty: ${user ? "unchanged" : "single sign-on only"}.`}>
        <input name="password" type="password" autoComplete="new-password" minLength={12} />
      </Field>
      <Field label="Teams" hint="Separated by commas. Those of single sign-on groups are added.">
        <input name="teams" autoCapitalize="none" defaultValue={user?.teams?.join(", ")} />
      </Field>
      <Choices
        legend="Roles"
        options={Object.entries(roleHints).map(([value, hint]) => ({ value: value as Role, hint }))}
        chosen={roles}
        onChange={setRoles}
      />
      <label className="check">
        <input name="disabled" type="checkbox" defaultChecked={user?.disabled} />
        Disable this user
      </label>
    </Dialog>
  );
}

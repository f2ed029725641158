import type { ReactElement } from "react";
import { api } from "../../api/client";
import { logIn, useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Card, Facts, Page, type Tab, Tabs } from "../../components/Layout";
import { Audit } from "./Audit";
import { Keys } from "./Keys";
import { HeldWork } from "./StartedWork";
import { Teams } from "./Teams";
import { Users } from "./Users";

export function Access(): ReactElement {
  const { may, user, credential } = useAccount();
  const tabs: Array<Tab | false> = [
    may("user:read") && { id: "users", label: "Users", content: <Users /> },
    { id: "keys", label: "API keys", content: <Keys /> },
    { id: "teams", label: "Teams", content: <Teams /> },
    may("user:admin") && { id: "held", label: "Held work", content: <HeldWork /> },
    { id: "roles", label: "Roles", content: <Roles /> },
    may("audit:read") && { id: "audit", label: "Audit log", content: <Audit /> },
  ];
  return (
    <Page
      title="Access"
      actions={credential.kind === "login" && user?.has_password && <PasswordChange name={user.name} />}
    >
      <Tabs label="Access" tabs={tabs.filter((tab): tab is Tab => tab !== false)} />
    </Page>
  );
}

function PasswordChange({ name }: { name: string }): ReactElement {
  return (
    <DialogButton
      label="Change my password"
      title="Change your password"
      onConfirm={async (values) => {
        await api("PATCH /api/v1/auth/me", { body: { old_password: values("old"), password: values("new") } });
        // The change revokes every login of the user, this one included.
        await logIn(name, values("new"));
        return "Changed your password.";
      }}
    >
      <Field label="Current password">
        <input name="old" type="password" autoComplete="current-password" required />
      </Field>
      <Field label="New password" hint="At least 12 characters. Your other logins end.">
        <input name="new" type="password" autoComplete="new-password" minLength={12} required />
      </Field>
    </DialogButton>
  );
}

function Roles(): ReactElement {
  const roles = useResource("roles", () => api("GET /api/v1/roles", {}));
  return (
    <Card title="Roles" note="A user has the permissions of all their roles.">
      <Loaded resource={roles}>
        {(list) => (
          <Facts
            items={Object.fromEntries(
              list.roles.map(({ role, permissions, reaches_all_tasks }) => [
                role,
                <span key={role} className="row">
                  {permissions.map((permission) => (
                    <code key={permission}>{permission}</code>
                  ))}
                  {reaches_all_tasks && <span className="muted small">also for the tasks of other users</span>}
                </span>,
              ]),
            )}
          />
        )}
      </Loaded>
    </Card>
  );
}

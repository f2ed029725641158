import { type ReactElement, useState } from "react";
import { allPages, api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field, type FormValues } from "../../components/Form";
import { Card, Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, CodeBlock, Time } from "../../components/Values";
import { Events } from "./IntegrationPage";
import { Owner } from "./Owner";
import { RuleFields, readRule } from "./RuleFields";
import { Firing, PauseNotice, pretty } from "./shared";

type Rule = Schemas["Rule"];
type Trial = { name: string; result: Schemas["DryRun"] };

export function Rules(): ReactElement {
  const mayChange = useAccount().may("integration:admin");
  const [trial, setTrial] = useState<Trial>();
  const rules = useResource(
    "rules",
    () =>
      allPages(
        (query) => api("GET /api/v1/rules", { query }),
        (page) => page.rules,
      ),
    { pollSeconds: 5 },
  );
  return (
    <Page title="Rules" actions={mayChange && <RuleEditor />}>
      <PauseNotice />
      <Card title="When an event matches" note="The command amas recipes creates ready-made rules.">
        <Loaded resource={rules}>
          {(all) => (
            <Table
              label="Rules"
              rows={all}
              rowKey={(rule) => rule.rule_id}
              empty="No rules."
              columns={[
                {
                  header: "Rule",
                  kind: "main",
                  cell: (rule) => (
                    <>
                      <span className="strong">{rule.name}</span> {!rule.enabled && <Badge status="disabled" />}
                      <span className="muted small block">
                        {rule.source}: {rule.events.join(", ")} → {effectOf(rule)}
                      </span>
                    </>
                  ),
                },
                { header: "Owner", cell: (rule) => <Owner of={rule} /> },
                {
                  header: "Last fired",
                  cell: ({ last_firing: firing }) => (
                    <>
                      <Time value={firing?.time} /> {firing && <LastFiring firing={firing} />}
                    </>
                  ),
                },
                mayChange && {
                  header: "Actions",
                  kind: "actions",
                  cell: (rule) => <Actions rule={rule} onTrial={setTrial} />,
                },
              ]}
            />
          )}
        </Loaded>
      </Card>
      {trial && (
        <Card title={`Dry run of ${trial.name}`} note={trial.result.reason ?? "It matches. Nothing was sent."}>
          <CodeBlock label="dry run" text={pretty({ firings: trial.result.firings, context: trial.result.context })} />
        </Card>
      )}
      <Events source="tasks" title="Task events that fired rules" />
    </Page>
  );
}

function effectOf(rule: Rule): string {
  if (rule.action) return `${rule.action.integration}: ${rule.action.action}`;
  if (rule.conversation) return `a conversation of ${rule.conversation.agent}`;
  return `${rule.task?.task_type ?? "send a message"}`;
}

/** Adds the error of the delivery, for users who may read it. */
function LastFiring({ firing }: { firing: Schemas["Firing"] }): ReactElement {
  const delivery_id = firing.delivery_id ?? "";
  const delivery = useResource(
    delivery_id || undefined,
    () => api("GET /api/v1/deliveries/{delivery_id}", { path: { delivery_id } }),
    { pollSeconds: 5 },
  ).data;
  return <Firing firing={{ ...firing, error: delivery?.error ?? firing.error }} />;
}

function Actions({ rule, onTrial }: { rule: Rule; onTrial: (trial: Trial) => void }): ReactElement {
  const path = { rule_id: rule.rule_id };
  const sample = rule.source === "tasks" ? "task_id" : "event_id";
  async function dryRun(values: FormValues): Promise<undefined> {
    const body = { [sample]: values("sample").trim() || undefined };
    onTrial({ name: rule.name, result: await api("POST /api/v1/rules/{rule_id}/dry-run", { path, body }) });
    return undefined;
  }
  async function toggle(): Promise<undefined> {
    await api("PATCH /api/v1/rules/{rule_id}", { path, body: { enabled: !rule.enabled } });
    return undefined;
  }
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/rules/{rule_id}", { path });
    return "Deleted the rule.";
  }
  const button = { className: "small", subject: rule.name };
  return (
    <>
      <DialogButton {...button} label="Dry run" title={`Dry run of ${rule.name}`} onConfirm={dryRun}>
        <Field label={sample === "task_id" ? "Task ID" : "Event ID"} hint="Leave it empty to use an example.">
          <input name="sample" spellCheck={false} />
        </Field>
      </DialogButton>
      <RuleEditor rule={rule} />
      <ActionButton {...button} label={rule.enabled ? "Disable" : "Enable"} onClick={toggle} />
      <DialogButton {...button} label="Delete" title={`Delete ${rule.name}?`} isDestructive onConfirm={remove} />
    </>
  );
}

function RuleEditor({ rule }: { rule?: Rule }): ReactElement {
  async function save(values: FormValues, idempotencyKey: string): Promise<string> {
    const body = readRule(values, rule);
    if (rule) await api("PATCH /api/v1/rules/{rule_id}", { path: { rule_id: rule.rule_id }, body });
    else await api("POST /api/v1/rules", { body, idempotencyKey });
    return "Saved the rule.";
  }
  return (
    <DialogButton
      className={rule ? "small" : "primary"}
      label={rule ? "Edit" : "New rule"}
      subject={rule?.name}
      title={rule ? `Edit ${rule.name}` : "New rule"}
      confirmLabel="Save"
      onConfirm={save}
    >
      <RuleFields rule={rule} />
    </DialogButton>
  );
}

import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import { ApiError } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field, type FormValues } from "../../components/Form";
import { Card, Facts, Page, Tabs } from "../../components/Layout";
import { Pager, Table } from "../../components/Table";
import { Badge, CodeBlock, Time } from "../../components/Values";
import { navigate } from "../../router";
import { Deliveries } from "./Deliveries";
import { IntegrationEditor } from "./IntegrationEditor";
import { PlatformFields, readFields } from "./PlatformFields";
import { Firing, type Integration, PauseNotice, pretty, usePlatforms } from "./shared";

export function IntegrationPage({ id }: { id: string }): ReactElement {
  const integration = useResource(
    id,
    () => api("GET /api/v1/integrations/{integration_id}", { path: { integration_id: id } }),
    { pollSeconds: 5 },
  );
  return (
    <Loaded resource={integration}>
      {(one) => (
        <Page
          title={one.name}
          actions={<Actions integration={one} />}
          subtitle={
            <>
              <Badge status={one.status} /> {one.platform}
              {one.waits_until && (
                <span>
                  Next request <Time value={one.waits_until} />
                </span>
              )}
            </>
          }
        >
          <PauseNotice />
          <Tabs
            label="Integration details"
            tabs={[
              { id: "deliveries", label: "Deliveries", content: <Deliveries title="Deliveries" integration={id} /> },
              { id: "events", label: "Inbound events", content: <Events source={id} /> },
              { id: "settings", label: "Settings", content: <Settings integration={one} /> },
            ]}
          />
        </Page>
      )}
    </Loaded>
  );
}

function Actions({ integration }: { integration: Integration }): ReactElement {
  const { may } = useAccount();
  const platforms = usePlatforms().data?.platforms;
  const platform = platforms?.find((one) => one.platform === integration.platform);
  const path = { integration_id: integration.integration_id };
  async function test(): Promise<string> {
    const result = await api("POST /api/v1/integrations/{integration_id}/test", { path });
    if (!result.ok) throw new ApiError(400, "failed", `The test failed: ${result.error}`);
    return "The platform accepts the credentials.";
  }
  async function toggle(): Promise<undefined> {
    await api("PATCH /api/v1/integrations/{integration_id}", { path, body: { enabled: !integration.enabled } });
    return undefined;
  }
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/integrations/{integration_id}", { path });
    navigate("/integrations");
    return "Deleted the integration.";
  }
  return (
    <>
      {may("integration:use") && <ActionButton label="Test" onClick={test} />}
      {may("integration:use") && platform && <Trigger id={integration.integration_id} platform={platform} />}
      {may("integration:admin") && platforms && (
        <>
          <IntegrationEditor platforms={platforms} integration={integration} />
          <ActionButton label={integration.enabled ? "Disable" : "Enable"} onClick={toggle} />
          <DialogButton label="Delete" title={`Delete ${integration.name}?`} isDestructive onConfirm={remove}>
            <p>Its credentials are deleted, and its pending deliveries fail.</p>
          </DialogButton>
        </>
      )}
    </>
  );
}

function Trigger({ id, platform }: { id: string; platform: Schemas["Platform"] }): ReactElement | null {
  const [chosen, choose] = useState("");
  const action = platform.actions.find(({ name }) => name === chosen) ?? platform.actions[0];
  if (!action) return null;
  const send = async (values: FormValues, idempotencyKey: string): Promise<string> => {
    const body = { action: action.name, parameters: readFields(values, action.parameters, "parameters") };
    await api("POST /api/v1/integrations/{integration_id}/trigger", {
      path: { integration_id: id },
      body,
      idempotencyKey,
    });
    return "Queued the delivery.";
  };
  return (
    <DialogButton className="primary" label="Run action" title="Run an action" confirmLabel="Send" onConfirm={send}>
      <Field label="Action" hint={action.summary}>
        <select value={action.name} onChange={({ target }) => choose(target.value)}>
          {platform.actions.map(({ name }) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </Field>
      <PlatformFields key={action.name} fields={action.parameters} group="parameters" />
    </DialogButton>
  );
}

function Settings({ integration }: { integration: Integration }): ReactElement {
  return (
    <>
      <Card title="Webhook URL" note="Enter it at the platform, together with the webhook secret.">
        <CodeBlock label="webhook URL" text={new URL(integration.webhook_url, location.origin).href} />
      </Card>
      <Card title="Configuration">
        <Facts
          items={{
            ID: integration.integration_id,
            "Stored credentials": integration.credential_names.join(", ") || "none",
            "Created by": integration.created_by,
            Updated: <Time value={integration.updated_at} />,
          }}
        />
        <CodeBlock label="settings" text={pretty(integration.config)} />
      </Card>
    </>
  );
}

export function Events({ source, title = "Inbound events" }: { source: string; title?: string }): ReactElement {
  const [cursor, setCursor] = useState("");
  const events = useResource(
    `events ${source} ${cursor}`,
    () =>
      api("GET /api/v1/integrations/{integration_id}/events", {
        path: { integration_id: source },
        query: { limit: 20, cursor },
      }),
    { pollSeconds: 5 },
  );
  return (
    <Card title={title}>
      <Loaded resource={events}>
        {(page) => (
          <>
            <Table
              label={title}
              rows={page.events}
              rowKey={(event) => event.event_id}
              empty="No recent events."
              columns={[
                {
                  header: "Event",
                  kind: "main",
                  cell: (event) => (
                    <details>
                      <summary>
                        {event.type}
                        {source === "tasks" && <span className="muted"> {String(event.data.task_id)}</span>}
                      </summary>
                      <CodeBlock label="event" text={pretty({ event_id: event.event_id, ...event.data })} />
                    </details>
                  ),
                },
                {
                  header: "Rules",
                  cell: ({ firings, processed }) =>
                    firings.length
                      ? firings.slice(0, 5).map((one) => <Firing key={one.rule_id + one.time} firing={one} />)
                      : processed
                        ? "none matched"
                        : "waiting",
                },
                { header: "Received", kind: "number", cell: (event) => <Time value={event.received_at} /> },
              ]}
            />
            <Pager cursor={cursor} next={page.next_cursor} onChange={setCursor} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

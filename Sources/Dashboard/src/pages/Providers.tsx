import type { ReactElement } from "react";
import { api, read } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { amountOf, scopeNote, thirtyDays, useUsage } from "../api/usage";
import { useResource } from "../api/useResource";
import { ActionButton, DialogButton } from "../components/Dialog";
import { Loaded } from "../components/Feedback";
import { Field } from "../components/Form";
import { Card, Page } from "../components/Layout";
import { Table } from "../components/Table";
import { Badge, CodeBlock, Time } from "../components/Values";
import { count, dollars, duration, percent, sentence, words } from "../format";
import { ProviderTest } from "./ProviderTest";

type Provider = Schemas["Provider"];

export function Providers(): ReactElement {
  const { may } = useAccount();
  const list = useResource("providers", () => read("GET /api/v1/agents/ai-providers", { query: { limit: 1000 } }), {
    channel: "providers",
    pollSeconds: 2,
  });
  const usage = useUsage(thirtyDays, { group_by: "provider" }).data;
  return (
    <Page title="Providers">
      <Loaded resource={list}>
        {({ providers, strategy }) => {
          const chain = providers.filter((provider) => provider.configured);
          const others = providers.filter((provider) => !provider.configured).map((provider) => provider.provider_id);
          return (
            <>
              <Card
                title="Fallback chain"
                note={`Strategy: ${words(strategy)}. Calls and spend are the last 30 days of the Usage page (${scopeNote(usage)}); errors and latency are the running nodes' own counts, for all users.`}
              >
                <Table
                  label="Fallback chain"
                  rows={chain}
                  rowKey={(provider) => provider.provider_id}
                  empty="No provider is configured. Agents build their reports from the evidence of their tools alone."
                  columns={[
                    {
                      header: "Provider",
                      kind: "main",
                      cell: (provider) => <Description provider={provider} position={chain.indexOf(provider) + 1} />,
                    },
                    {
                      header: "Breaker",
                      cell: ({ enabled, breaker }) => (
                        <Badge status={enabled ? (breaker?.state ?? "closed") : "disabled"} />
                      ),
                    },
                    {
                      header: "Calls",
                      kind: "number",
                      cell: (provider) => count(amountOf(usage, provider.provider_id, "calls")),
                    },
                    {
                      header: "Errors",
                      kind: "number",
                      cell: (provider) => percent(provider.error_rate),
                    },
                    { header: "Median", kind: "number", cell: (provider) => duration(provider.latency?.p50_seconds) },
                    { header: "p95", kind: "number", cell: (provider) => duration(provider.latency?.p95_seconds) },
                    {
                      header: "Spend",
                      kind: "number",
                      cell: (provider) => (
                        <>
                          {dollars(amountOf(usage, provider.provider_id, "cost_usd"))}
                          {provider.models?.some((model) => !model.priced) && (
                            <span className="muted small block">no price</span>
                          )}
                        </>
                      ),
                    },
                    may("provider:admin") && {
                      header: "Actions",
                      kind: "actions",
                      cell: (provider) => <Actions provider={provider} />,
                    },
                  ]}
                />
              </Card>
              <Card
                title="Add a provider"
                note={`In the catalogue: ${others.join(", ")}. Any OpenAI-compatible server works too.`}
              >
                <p>
                  Add it to each node's configuration and send the node SIGHUP. For <code>amas dev</code> or{" "}
                  <code>./cluster/up</code>, add a flag such as <code>--provider ollama:qwen3</code>.
                </p>
                <CodeBlock
                  label="configuration"
                  text={"providers:\n  - id: groq\n    api_key_file: /run/secrets/groq"}
                />
              </Card>
            </>
          );
        }}
      </Loaded>
    </Page>
  );
}

function Description({ provider, position }: { provider: Provider; position: number }): ReactElement {
  const { breaker, keys = [], paused_models: pauses = [] } = provider;
  return (
    <>
      <span className="strong">
        {position}. {provider.provider_id}
      </span>{" "}
      <span className="muted small">
        {provider.models?.map((entry) => entry.model).join(", ") ?? provider.model} · tier {provider.tier}
        {provider.deprecated && " · deprecated"}
      </span>
      {breaker && breaker.state !== "closed" && (
        <span className="small block">
          {sentence(words(breaker.cause ?? breaker.state))} {breaker.message && sentence(breaker.message)}{" "}
          {breaker.state === "open" && breaker.due_at && (
            <>
              Next probe: <Time value={breaker.due_at} />.
            </>
          )}
        </span>
      )}
      {pauses.map(({ model, key, limited_until }) => (
        <span key={`${model} ${key}`} className="small error block">
          {model} is rate limited{key && ` for key ${key}`}. Next call: <Time value={limited_until} />.
        </span>
      ))}
      {keys
        .filter(({ key, state }) => state === "disabled" || (state === "limited" && !pauses.some((p) => p.key === key)))
        .map((key) => (
          <span key={key.key} className="small error block">
            Key {key.key}: {key.problem ?? "rate limited"}
          </span>
        ))}
    </>
  );
}

function Actions({ provider: { provider_id, enabled } }: { provider: Provider }): ReactElement {
  const path = { provider_id };
  return (
    <>
      <ProviderTest id={provider_id} />
      {enabled ? (
        <DialogButton
          className="small"
          label="Disable"
          subject={provider_id}
          title={`Disable ${provider_id}?`}
          isDestructive
          onConfirm={(values, idempotencyKey) =>
            api("POST /api/v1/agents/ai-providers/{provider_id}/disable", {
              path,
              idempotencyKey,
              body: { reason: values("reason") },
            }).then(() => `Disabled ${provider_id}.`)
          }
        >
          <p>No node calls it until it is enabled again.</p>
          <Field label="Reason (optional)">
            <input name="reason" />
          </Field>
        </DialogButton>
      ) : (
        <ActionButton
          className="small"
          label="Enable"
          subject={provider_id}
          onClick={(idempotencyKey) =>
            api("POST /api/v1/agents/ai-providers/{provider_id}/enable", { path, idempotencyKey }).then(
              () => `Enabled ${provider_id}.`,
            )
          }
        />
      )}
      <ActionButton
        className="small"
        label="Reset"
        subject={provider_id}
        onClick={(idempotencyKey) =>
          api("POST /api/v1/agents/ai-providers/{provider_id}/breaker/reset", { path, idempotencyKey }).then(
            () => `Closed the breaker of ${provider_id} and cleared its key errors.`,
          )
        }
      />
    </>
  );
}

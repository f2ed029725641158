import type { ReactElement } from "react";
import { api } from "../../api/client";
import { type Range, rangeStart, ranges, thirtyDays, type UsageQuery, useUsage } from "../../api/usage";
import { useResource } from "../../api/useResource";
import { ActionButton } from "../../components/Dialog";
import { Loaded, Notice } from "../../components/Feedback";
import { Card, Page, Stat, Stats } from "../../components/Layout";
import { Pager, Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { download } from "../../download";
import { capitalised, count, dollars, duration, words } from "../../format";
import { Link, navigate, taskPath, useLocation, withQuery } from "../../router";
import { Limits } from "./Limits";
import { RangeLinks, SpendChart } from "./shared";

const attributes = ["user", "key", "team", "model", "provider", "agent", "version", "tag", "status"] as const;
const shownGroups = 50;
const regularStatuses = ["completed", "cached", "cancelled"];

interface Selection {
  range: Range;
  filters: Pick<UsageQuery, (typeof attributes)[number]>;
}

export function Usage(): ReactElement {
  const { query } = useLocation();
  const range = ranges.find(({ id }) => id === query.get("range")) ?? thirtyDays;
  const applied = attributes.filter((name) => query.get(name));
  const filters = Object.fromEntries(applied.map((name) => [name, query.get(name) ?? ""]));
  const usage = useUsage(range, { ...filters, group_by: range.bucket });
  const totals = usage.data?.totals;
  return (
    <Page
      title="Usage"
      subtitle="Model calls of agents and of the model API. Administrators see all; other users see their own and their teams'."
      actions={<RangeLinks range={range} />}
    >
      {applied.length > 0 && (
        <div className="filters">
          {applied.map((name) => (
            <Link key={name} className="button" to={withQuery({ [name]: "", cursor: "" })} title="Remove this filter">
              {name}: {filters[name]} ×
            </Link>
          ))}
        </div>
      )}
      {usage.data?.complete === false && (
        <Notice>The sums may be too low, because PostgreSQL has lost model calls from this time range.</Notice>
      )}
      {totals !== undefined && totals.unpriced_calls > 0 && (
        <Notice>The spend leaves out {count(totals.unpriced_calls)} of these calls, whose model has no price.</Notice>
      )}
      <Stats>
        <Stat
          label="Model spend"
          value={dollars(totals?.cost_usd)}
          note={totals?.estimated_calls ? `${dollars(totals.estimated_cost_usd)} of it estimated` : undefined}
        />
        <Stat label="Calls" value={count(totals?.calls)} note={totals && `${count(totals.failed_calls)} failed`} />
        <Stat
          label="Input tokens"
          value={count(totals?.input_tokens)}
          note={totals && `${count(totals.cached_input_tokens)} from prompt caches`}
        />
        <Stat
          label="Output tokens"
          value={count(totals?.output_tokens)}
          note={totals && `${count(totals.reasoning_tokens)} for reasoning`}
        />
      </Stats>
      <SpendChart usage={usage} range={range} />
      <Groups range={range} filters={filters} />
      <Limits />
      <Calls range={range} filters={filters} />
    </Page>
  );
}

function Export({ name, load }: { name: string; load: () => Promise<unknown> }): ReactElement {
  async function save(): Promise<undefined> {
    download({ name: `${name}.csv`, content: String(await load()) });
    return undefined;
  }
  return <ActionButton className="small" label="Export CSV" subject={name} onClick={save} />;
}

function Cost({ usd, notes }: { usd: number; notes: (string | false | null)[] }): ReactElement {
  const note = notes.filter(Boolean).join(" · ");
  return (
    <>
      {dollars(usd)}
      {note && <span className="muted small block">{note}</span>}
    </>
  );
}

function Groups({ range, filters }: Selection): ReactElement {
  const chosen = useLocation().query.get("group_by");
  const attribute = attributes.find((name) => name === chosen) ?? "user";
  const query = { ...filters, group_by: attribute };
  const usage = useUsage(range, query);
  const total = usage.data?.groups.length ?? 0;
  return (
    <Card
      title={`By ${attribute}`}
      note={total > shownGroups ? `The ${shownGroups} most expensive of ${count(total)}` : undefined}
      actions={
        <>
          <div>
            <select
              aria-label="Group by"
              value={attribute}
              onChange={({ target }) => navigate(withQuery({ group_by: target.value }), { replace: true })}
            >
              {attributes.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </div>
          <Export
            name="usage"
            load={() => api("GET /api/v1/usage/export", { query: { ...query, from: rangeStart(range) } })}
          />
        </>
      }
    >
      <Loaded resource={usage}>
        {({ groups, group_by }) => (
          <Table
            label="Groups"
            rows={groups.slice(0, shownGroups)}
            rowKey={(group) => group[group_by] ?? ""}
            empty="No model was called in this time range."
            columns={[
              {
                header: capitalised(group_by),
                kind: "main",
                cell: ({ [group_by]: name }) =>
                  name ? <Link to={withQuery({ [group_by]: name, cursor: "" })}>{name}</Link> : `No ${group_by}`,
              },
              { header: "Calls", kind: "number", cell: (group) => count(group.calls) },
              { header: "Failed", kind: "number", cell: (group) => count(group.failed_calls) },
              { header: "Input", kind: "number", cell: (group) => count(group.input_tokens) },
              { header: "Output", kind: "number", cell: (group) => count(group.output_tokens) },
              {
                header: "Cost",
                kind: "number",
                cell: ({ cost_usd, unpriced_calls }) => (
                  <Cost usd={cost_usd} notes={[unpriced_calls > 0 && `${count(unpriced_calls)} without a price`]} />
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function Calls({ range, filters }: Selection): ReactElement {
  const cursor = useLocation().query.get("cursor") ?? undefined;
  const selected = (): Omit<UsageQuery, "group_by"> => ({ ...filters, from: rangeStart(range) });
  const page = useResource(
    JSON.stringify([range.id, filters, cursor]),
    () => api("GET /api/v1/usage/calls", { query: { ...selected(), cursor, limit: 25 } }),
    { pollSeconds: 5 },
  );
  return (
    <Card
      title="Calls"
      actions={<Export name="calls" load={() => api("GET /api/v1/usage/calls/export", { query: selected() })} />}
    >
      <Loaded resource={page}>
        {({ calls, next_cursor }) => (
          <>
            <Table
              label="Calls"
              rows={calls}
              rowKey={(_, index) => index}
              empty="No model was called in this time range."
              columns={[
                {
                  header: "Call",
                  kind: "main",
                  cell: ({ provider, model, user, team, key, tags, task_id, agent, version, provider_request_id }) => (
                    <>
                      <span className="strong">
                        {provider}/{model}
                      </span>
                      <span className="muted small block">
                        {[user, team, key && `key ${key}`, ...tags].filter(Boolean).join(" · ")}
                      </span>
                      {provider_request_id && <span className="muted small block">{provider_request_id}</span>}
                      {task_id && (
                        <Link className="small block" to={taskPath(task_id)}>
                          Task of {agent}
                          {version && `, version ${version}`}
                        </Link>
                      )}
                    </>
                  ),
                },
                {
                  header: "Status",
                  cell: ({ status }) => (
                    <Badge status={regularStatuses.includes(status) ? status : "failed"} label={words(status)} />
                  ),
                },
                { header: "Input", kind: "number", cell: (call) => count(call.input_tokens) },
                { header: "Output", kind: "number", cell: (call) => count(call.output_tokens) },
                { header: "Latency", kind: "number", cell: (call) => duration(call.latency_ms / 1000) },
                {
                  header: "Cost",
                  kind: "number",
                  cell: ({ cost_usd, priced, estimated, service_tier }) =>
                    priced ? <Cost usd={cost_usd} notes={[service_tier, estimated && "estimated"]} /> : "No price",
                },
                { header: "Ended", cell: (call) => <Time value={call.ended_at} /> },
              ]}
            />
            <Pager cursor={cursor} next={next_cursor} onChange={(next) => navigate(withQuery({ cursor: next }))} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

import type { ReactElement, ReactNode } from "react";
import { api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { DialogButton } from "../components/Dialog";
import { Empty, Loaded, Notice, type Tone, toneOf } from "../components/Feedback";
import { Field, onSubmit } from "../components/Form";
import { Graph, type GraphNode } from "../components/Graph";
import { Card, Facts, Page } from "../components/Layout";
import { Table } from "../components/Table";
import { Badge, Time } from "../components/Values";
import { capitalised, count, dateTime, dollars, duration, none, percent, plural, words } from "../format";
import { Link, navigate, taskPath, useLocation, withQuery } from "../router";

type Query = Schemas["GraphQueries"]["queries"][number];
type Result = Schemas["GraphResult"];
type Column = Result["columns"][number];

/** A larger drawing is unreadable; the table has all rows. */
const drawnNodes = 120;

const labels: Record<string, string> = {
  task_id: "Task ID",
  other_task_id: "Other task ID",
  agent_id: "Agent",
  cost_usd: "Cost",
  pagerank: "PageRank",
  max_tasks: "Maximum tasks",
};

function label(name: string): string {
  return labels[name] ?? capitalised(words(name.replace(/_seconds$/, "").replaceAll("-", "_")));
}

export function GraphPage(): ReactElement {
  const { may } = useAccount();
  const { query: address } = useLocation();
  const catalog = useResource("graph", () => api("GET /api/v1/analytics/graph", {}), { pollSeconds: 5 });
  const neo4j = catalog.data?.neo4j;
  const rebuild = may("cluster:admin") && neo4j && neo4j.state !== "disabled" && (
    <DialogButton
      label="Rebuild"
      title="Rebuild the graph in Neo4j?"
      onConfirm={async () => {
        await api("POST /api/v1/cluster/graph/rebuild", {});
        return "Rebuild requested.";
      }}
    >
      <p>The graph is copied from PostgreSQL again. PostgreSQL responds to queries meanwhile.</p>
    </DialogButton>
  );
  const subtitle = `How tasks, agents and providers are connected.${neo4j ? ` Neo4j: ${neo4j.state}.` : ""}`;
  return (
    <Page title="Graph" subtitle={subtitle} actions={rebuild}>
      {neo4j?.detail && <Notice>PostgreSQL responds to all queries. {capitalised(neo4j.detail)}.</Notice>}
      <Loaded resource={catalog}>
        {({ queries }) => {
          const query = queries.find(({ name }) => name === (address.get("query") ?? "affinity")) ?? queries[0];
          return query && <Explorer queries={queries} query={query} address={address} />;
        }}
      </Loaded>
    </Page>
  );
}

function Explorer(props: { queries: Query[]; query: Query; address: URLSearchParams }): ReactElement {
  const { queries, query, address } = props;
  const values = Object.fromEntries(query.parameters.map(({ name }) => [name, address.get(name) ?? undefined]));
  const missing = query.parameters.filter(({ name, required }) => required && !values[name]);
  const key = JSON.stringify([query.name, values]);
  const result = useResource(
    missing.length > 0 ? undefined : key,
    () => api("GET /api/v1/analytics/graph/{query}", { path: { query: query.name }, query: values }),
    { pollSeconds: 15 },
  );
  const run = onSubmit((value) => {
    navigate(withQuery(Object.fromEntries(query.parameters.map(({ name }) => [name, value(name).trim()]))));
    result.reload();
  });
  return (
    <>
      <Card title="Parameters" note={query.summary}>
        <form className="filters" onSubmit={run}>
          <Field label="Query">
            <select value={query.name} onChange={({ target }) => navigate(withQuery({ query: target.value }))}>
              {queries.map(({ name }) => (
                <option key={name} value={name}>
                  {label(name)}
                </option>
              ))}
            </select>
          </Field>
          {query.parameters.map((parameter) => (
            <Parameter
              key={`${parameter.name} ${values[parameter.name]}`}
              parameter={parameter}
              value={values[parameter.name]}
            />
          ))}
          <button type="submit" className="primary">
            Run
          </button>
        </form>
      </Card>
      {missing.length > 0 ? (
        <Empty>This query needs: {missing.map(({ name }) => label(name)).join(", ")}.</Empty>
      ) : (
        <Loaded resource={result}>{(data) => <Outcome result={data} />}</Loaded>
      )}
    </>
  );
}

function Parameter({ parameter, value }: { parameter: Query["parameters"][number]; value?: string }): ReactElement {
  const { name, description, required } = parameter;
  const schema: { enum?: string[]; default?: string | number; format?: string; minimum?: number; maximum?: number } =
    parameter.schema;
  return (
    <Field label={label(name)}>
      {schema.enum ? (
        <select name={name} title={description} defaultValue={value}>
          {schema.enum.map((word) => (
            <option key={word}>{word}</option>
          ))}
        </select>
      ) : (
        <input
          name={name}
          title={description}
          defaultValue={value}
          required={required}
          type={schema.maximum ? "number" : "text"}
          min={schema.minimum}
          max={schema.maximum}
          placeholder={schema.format ? "YYYY-MM-DDThh:mm:ssZ" : schema.default?.toString()}
        />
      )}
    </Field>
  );
}

function Outcome({ result }: { result: Result }): ReactElement {
  const { rows, columns, nodes, summary, from, to } = result;
  const title = label(result.query);
  const facts = Object.entries(summary).map(([name, value]) => [
    label(name),
    name.endsWith("_seconds") ? duration(value) : count(value),
  ]);
  const source = result.source === "neo4j" ? "Neo4j" : "PostgreSQL";
  const range = from && to ? `, tasks created ${dateTime(from)} to ${dateTime(to)}` : "";
  return (
    <>
      {result.truncated && <Notice>This result is truncated. Raise the limits above to see more.</Notice>}
      {rows.length > 0 && (
        <Card title="Drawing" note={nodes.length > drawnNodes && `The first ${drawnNodes} of ${nodes.length} nodes.`}>
          <Graph title={title} nodes={drawing(result)} relation="connected to" />
        </Card>
      )}
      <Card title="Result" note={<output>{`${plural(rows.length, "row")} from ${source}${range}.`}</output>}>
        {facts.length > 0 && <Facts items={Object.fromEntries(facts)} />}
        <Table
          label={title}
          rows={rows}
          rowKey={(_, index) => index}
          empty="Nothing matches this query."
          columns={columns.map((column) => ({
            header: label(column.name),
            kind: ["integer", "number", "share", "seconds", "dollars"].includes(column.type) ? "number" : undefined,
            cell: (row: Record<string, unknown>) => cell(column, row[column.name], nodes),
          }))}
        />
      </Card>
    </>
  );
}

const communityTones: Tone[] = ["info", "good", "warning", "neutral"];

function drawing({ query, nodes, edges, rows }: Result): GraphNode[] {
  // A dependency is drawn before the task that waits for it.
  const arrows = edges.map((edge) => (edge.type === "DEPENDS_ON" ? { from: edge.to, to: edge.from } : edge));
  return nodes.slice(0, drawnNodes).map(({ id, kind, name, label, status }) => {
    const from = arrows.filter((arrow) => arrow.to === id).map((arrow) => arrow.from);
    const community = query === "collaboration" && rows.find((row) => row.agent_id === name)?.community;
    if (typeof community === "number") {
      const tone = communityTones[(community - 1) % communityTones.length];
      return { id, label, from, detail: `community ${community}`, tone };
    }
    const tone = status ? toneOf(status) : kind === "agent" ? "info" : "neutral";
    return { id, label, from, detail: words(status ?? kind), tone };
  });
}

function cell({ type }: Column, value: unknown, nodes: Result["nodes"]): ReactNode {
  if (Array.isArray(value)) {
    const names = value.map((name) => nodes.find(({ id }) => id === `task:${name}`)?.label ?? name).join(", ");
    return <span title={names}>{names || none}</span>;
  }
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value === "number") {
    if (type === "share") return percent(value);
    if (type === "seconds") return duration(value);
    if (type === "dollars") return dollars(value);
    return type === "integer" ? count(value) : value.toFixed(3);
  }
  if (typeof value !== "string") return none;
  if (type === "task") return <Link to={taskPath(value)}>{value}</Link>;
  if (type === "status") return <Badge status={value} />;
  return type === "time" ? <Time value={value} /> : <span className="clamp">{value}</span>;
}

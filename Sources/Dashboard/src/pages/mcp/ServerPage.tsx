import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useAgents } from "../../api/resources";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Loaded, Notice } from "../../components/Feedback";
import { Card, Facts, Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { duration, plural } from "../../format";
import { exactText } from "../../json";
import { Link, navigate } from "../../router";
import { agentPath } from "../Agents";
import { ServerEditor } from "./ServerEditor";
import { needsReview, type Server, type Tool } from "./shared";

interface ToolProps {
  server: Server;
  tool: Tool;
}

const policies: Record<Tool["policy"], { label: string; meaning: string }> = {
  approval: { label: "Needs approval", meaning: "A user approves the exact arguments of each call." },
  allowed: { label: "Allowed", meaning: "Runs without approval, and is never repeated after a failure." },
  read_only: { label: "Read-only", meaning: "Runs without approval, and is safe to repeat after a failure." },
  disabled: { label: "Disabled", meaning: "Agents cannot use it." },
};

export function ServerPage({ name }: { name: string }): ReactElement {
  const { may } = useAccount();
  const server = useResource(
    name,
    () => api("GET /api/v1/mcp/servers/{server_name}", { path: { server_name: name } }),
    { pollSeconds: 15 },
  );
  return (
    <Page
      title={name}
      subtitle="MCP server"
      actions={server.data && may("integration:admin") && <Actions server={server.data} />}
    >
      <Loaded resource={server}>
        {(data) => (
          <>
            {data.tools.filter(needsReview).map((tool) => (
              <Review key={tool.name} server={data} tool={tool} />
            ))}
            <Tools server={data} />
            <Connection server={data} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Actions({ server }: { server: Server }): ReactElement {
  const path = { server_name: server.name };
  async function refresh(): Promise<string> {
    const { tools } = await api("POST /api/v1/mcp/servers/{server_name}/refresh", { path });
    return `Refreshed: ${plural(tools.filter(needsReview).length, "tool")} to review.`;
  }
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/mcp/servers/{server_name}", { path });
    navigate("/mcp");
    return `Deleted ${server.name}.`;
  }
  return (
    <>
      <ActionButton label="Refresh" onClick={refresh} />
      <ServerEditor server={server} />
      <DialogButton label="Delete" title={`Delete ${server.name}?`} isDestructive onConfirm={remove}>
        <p>
          Its credentials, policies and accepted definitions are deleted, and agents lose its tools.
          {server.transport === "stdio" && " It stays listed until you remove it from the configuration file."}
        </p>
      </DialogButton>
    </>
  );
}

function changeTool({ server, tool }: ToolProps, body: { accept?: string; policy?: Tool["policy"] }): Promise<Server> {
  return api("PATCH /api/v1/mcp/servers/{server_name}/tools/{tool_name}", {
    path: { server_name: server.name, tool_name: tool.name },
    body,
  });
}

/** Accepting names the digest of the definition shown, so it fails if the tool has changed again. */
function Review(props: ToolProps): ReactElement {
  const { may } = useAccount();
  const { tool } = props;
  const accept = may("integration:admin") && (
    <ActionButton
      className="primary"
      label="Accept"
      subject={tool.name}
      onClick={() => changeTool(props, { accept: tool.digest }).then(() => `Accepted ${tool.name}.`)}
    />
  );
  const current = exactText(tool.definition);
  const accepted = tool.accepted_definition && exactText(tool.accepted_definition);
  return (
    <Card title={`${tool.name} ${accepted ? "has changed" : "is new"}`} actions={accept}>
      <Notice>
        Agents cannot use this tool until it is accepted. Models read its definition, so check it for instructions that
        do not belong there.
      </Notice>
      <div className={accepted ? "columns" : undefined}>
        {accepted && <Definition title="Accepted definition" text={accepted} other={current} />}
        <Definition title="Current definition" text={current} other={accepted ?? current} />
      </div>
      <p className="muted small">
        Digest <code>{tool.digest}</code>
      </p>
    </Card>
  );
}

/** Marks the lines that `other` lacks. */
function Definition({ title, text, other }: { title: string; text: string; other: string }): ReactElement {
  const bare = (line: string): string => line.replace(/,$/, "");
  const known = new Set(other.split("\n").map(bare));
  return (
    <figure aria-label={title}>
      <figcaption className="strong small">{title}</figcaption>
      <pre>
        {[...text.split("\n").entries()].map(([number, line]) =>
          known.has(bare(line)) ? `${line}\n` : <mark key={number}>{`${line}\n`}</mark>,
        )}
      </pre>
    </figure>
  );
}

function Tools({ server }: { server: Server }): ReactElement {
  const { may } = useAccount();
  return (
    <Card title="Tools" note="The server wrote these descriptions. They are not verified.">
      <Table
        label="Tools"
        rows={server.tools}
        rowKey={(tool) => tool.name}
        empty={server.listed_at ? "The server has no tools." : "Refresh the server to list its tools."}
        columns={[
          {
            header: "Tool",
            kind: "main",
            cell: (tool) => (
              <>
                <span className="strong">{tool.name}</span>
                <span className="muted small clamp">{tool.description}</span>
                <details className="small">
                  <summary>Definition</summary>
                  <pre>{exactText(tool.definition)}</pre>
                </details>
              </>
            ),
          },
          { header: "Status", cell: (tool) => <Badge status={tool.status} /> },
          { header: "Policy", cell: (tool) => policies[tool.policy].label },
          may("integration:admin") && {
            header: "Actions",
            kind: "actions",
            cell: (tool) => <PolicyEditor server={server} tool={tool} />,
          },
        ]}
      />
    </Card>
  );
}

function PolicyEditor(props: ToolProps): ReactElement {
  const { tool } = props;
  return (
    <DialogButton
      className="small"
      label="Change policy"
      subject={`of ${tool.name}`}
      title={`Policy of ${tool.name}`}
      confirmLabel="Save"
      onConfirm={async (values) => {
        await changeTool(props, { policy: values("policy") as Tool["policy"] });
        return `Saved the policy of ${tool.name}.`;
      }}
    >
      <fieldset className="choices">
        <legend>When an agent calls it</legend>
        {Object.entries(policies).map(([policy, { label, meaning }]) => (
          <label key={policy} className="check">
            <input type="radio" name="policy" value={policy} defaultChecked={policy === tool.policy} />
            <span>
              {label} <span className="muted small block">{meaning}</span>
            </span>
          </label>
        ))}
      </fieldset>
    </DialogButton>
  );
}

function Connection({ server }: { server: Server }): ReactElement {
  const agents = useAgents().data?.filter(({ tools }) => tools.some(({ name }) => name.startsWith(`${server.name}/`)));
  const links = agents?.map(({ agent_id, name }) => (
    <Link key={agent_id} className="block" to={agentPath(agent_id)}>
      {name}
    </Link>
  ));
  return (
    <Card title="Connection">
      <Facts
        items={{
          Address: server.url ? <code>{server.url}</code> : "stdio, from the configuration file",
          "Secret headers": server.headers.join(", "),
          Timeout: duration(server.timeout_seconds),
          Protocol: server.protocol_version,
          Refreshed: <Time value={server.listed_at} />,
          "Used by": links && (links.length ? links : "No agent. Choose its tools when you create or edit one."),
        }}
      />
    </Card>
  );
}

import type { ReactElement } from "react";
import { useAccount } from "../../api/session";
import { Loaded } from "../../components/Feedback";
import { Card, Facts, Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, CodeBlock, Time } from "../../components/Values";
import { count } from "../../format";
import { Link } from "../../router";
import { ServerEditor } from "./ServerEditor";
import { needsReview, type Server, serverPath, useServers } from "./shared";

export function Servers(): ReactElement {
  const { may } = useAccount();
  const servers = useServers();
  return (
    <Page title="MCP servers" actions={may("integration:admin") && <ServerEditor />}>
      <Card title="Registered servers" note="Custom agents can use their tools.">
        <Loaded resource={servers}>
          {(all) => (
            <Table
              label="MCP servers"
              rows={all}
              rowKey={(server) => server.name}
              empty="No MCP server is registered."
              columns={[
                {
                  header: "Server",
                  kind: "main",
                  cell: (server) => (
                    <>
                      <Link className="strong" to={serverPath(server.name)}>
                        {server.name}
                      </Link>{" "}
                      <ReviewBadge server={server} />
                      <span className="muted small clamp">{server.url ?? "stdio, from the configuration file"}</span>
                    </>
                  ),
                },
                { header: "Tools", kind: "number", cell: (server) => count(server.tools.length) },
                { header: "Refreshed", kind: "number", cell: (server) => <Time value={server.listed_at} /> },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Endpoint />
    </Page>
  );
}

function ReviewBadge({ server }: { server: Server }): ReactElement | null {
  const number = server.tools.filter(needsReview).length;
  return number ? <Badge status="changed" label={`${count(number)} to review`} /> : null;
}

function Endpoint(): ReactElement {
  const url = `${location.origin}/mcp`;
  const settings = { mcpServers: { amas: { type: "http", url, headers: { Authorization: "Bearer YOUR_API_KEY" } } } };
  return (
    <Card
      title="Connect an assistant to this cluster"
      note="The cluster is an MCP server too. An editor or assistant can list its agents, and submit, read and cancel tasks."
    >
      <Facts
        items={{
          URL: (
            <>
              <code>{url}</code> (Streamable HTTP)
            </>
          ),
          Credential: (
            <>
              An <Link to="/access?tab=keys">API key</Link> with the scopes agent:read, task:create, task:read and
              task:cancel, as a bearer token
            </>
          ),
          "Typical settings": <CodeBlock label="settings" text={JSON.stringify(settings, null, 2)} />,
        }}
      />
    </Card>
  );
}

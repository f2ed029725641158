import type { ReactElement } from "react";
import { useAccount } from "../../api/session";
import { Loaded } from "../../components/Feedback";
import { Card, Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge } from "../../components/Values";
import { count } from "../../format";
import { Link } from "../../router";
import { Deliveries } from "./Deliveries";
import { IntegrationEditor } from "./IntegrationEditor";
import { PauseNotice, useIntegrations, usePlatforms } from "./shared";

export function Integrations(): ReactElement {
  const { may } = useAccount();
  const integrations = useIntegrations();
  const platforms = usePlatforms().data?.platforms;
  return (
    <Page
      title="Integrations"
      actions={may("integration:admin") && platforms && <IntegrationEditor platforms={platforms} />}
    >
      <PauseNotice />
      <Card title="Connected accounts">
        <Loaded resource={integrations}>
          {(all) => (
            <Table
              label="Integrations"
              rows={all}
              rowKey={(one) => one.integration_id}
              empty="No integrations. Connect GitHub, Slack, n8n, Notion, Jira or Salesforce."
              columns={[
                {
                  header: "Name",
                  kind: "main",
                  cell: (one) => (
                    <Link className="strong" to={`/integrations/${one.integration_id}`}>
                      {one.name}
                    </Link>
                  ),
                },
                {
                  header: "Platform",
                  cell: (one) => platforms?.find(({ platform }) => platform === one.platform)?.title,
                },
                { header: "Status", cell: (one) => <Badge status={one.status} /> },
                { header: "Pending", kind: "number", cell: (one) => count(one.pending_deliveries) },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Deliveries title="Recent deliveries and callbacks" />
    </Page>
  );
}

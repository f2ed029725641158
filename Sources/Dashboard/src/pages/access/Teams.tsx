import type { ReactElement } from "react";
import { allPages, api } from "../../api/client";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";

export function Teams(): ReactElement {
  const { may, reaches_all_teams } = useAccount();
  const teams = useResource("teams", () =>
    allPages(
      (query) => api("GET /api/v1/teams", { query }),
      (page) => page.teams,
    ),
  );
  return (
    <Card
      title={may("user:read") ? "Teams" : "Your teams"}
      note={reaches_all_teams ? "You see what belongs to any team." : "You see only what belongs to you or your teams."}
    >
      {may("user:admin") && may("cluster:admin") && <Visibility />}
      <Loaded resource={teams}>
        {(all) => (
          <Table
            label="Teams"
            rows={all}
            rowKey={(team) => team.name}
            empty="No teams. An administrator adds a user to a team by editing the user."
            columns={[
              { header: "Team", cell: (team) => <span className="strong">{team.name}</span> },
              { header: "Members", kind: "main", cell: (team) => team.members.join(", ") },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

function Visibility(): ReactElement {
  const settings = useResource("settings", () =>
    api("GET /api/v1/cluster/settings", { query: { consistency: "strong" } }),
  );
  const isSeparated = settings.data?.task_visibility === "team";
  async function change(): Promise<string> {
    await api("PATCH /api/v1/cluster/settings", { body: { task_visibility: isSeparated ? "all" : "team" } });
    return "Changed the visibility.";
  }
  return (
    <Loaded resource={settings}>
      {() => (
        <div className="row">
          {isSeparated ? "Teams are separated." : "Teams are not separated: every user sees all tasks."}
          <DialogButton
            className="small"
            label={isSeparated ? "Open to all users" : "Separate teams"}
            title="Change who sees tasks?"
            onConfirm={change}
          >
            <p>
              {isSeparated
                ? "Every user will see the tasks, agents and schedules of all teams."
                : "Users will see and control only what belongs to their teams. What has no team is its owner's alone."}
            </p>
          </DialogButton>
        </div>
      )}
    </Loaded>
  );
}

import type { ReactElement } from "react";
import { api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { ActionButton, DialogButton } from "../components/Dialog";
import { Loaded, Notice } from "../components/Feedback";
import { Card, Page, Stat, Stats } from "../components/Layout";
import { useHealth } from "../components/Shell";
import { Table } from "../components/Table";
import { Badge } from "../components/Values";
import { componentName, count, duration, none, percent, plural, sentence, sum, words } from "../format";

type Cluster = Schemas["Cluster"];
type Member = Cluster["members"][number];

const reportedJumpSeconds = 60;

function skew(seconds: number | null): string {
  if (seconds === null) return none;
  if (Math.abs(seconds) < 0.5) return "in sync";
  return `${duration(Math.abs(seconds))} ${seconds > 0 ? "ahead" : "behind"}`;
}

export function System(): ReactElement {
  const { may } = useAccount();
  const cluster = useResource("cluster", () => api("GET /api/v1/cluster", {}), { channel: "cluster", pollSeconds: 2 });
  return (
    <Page
      title="System"
      subtitle={
        cluster.data && `Cluster ${cluster.data.cluster_id}, state machine version ${cluster.data.machine_version}`
      }
    >
      <Loaded resource={cluster}>{(data) => <Members cluster={data} />}</Loaded>
      <div className="columns">
        <Card title="Components">
          <Components cluster={cluster.data} />
        </Card>
        {may("system:monitor") && <ServiceLevels />}
      </div>
    </Page>
  );
}

function Members({ cluster }: { cluster: Cluster }): ReactElement {
  const { may } = useAccount();
  const { members, tasks } = cluster;
  const jump = cluster.clock.unsettled_jump_seconds;
  const voters = members.filter((member) => member.role === "voter");
  const slots = sum(members, (member) => (member.status === "available" ? member.slots : 0));
  return (
    <>
      {cluster.alarms.map(({ alarm, member }) => (
        <Notice key={`${alarm} ${member}`} tone="bad">
          Alarm on {member}: {words(alarm)}.
        </Notice>
      ))}
      {Math.abs(jump) > reportedJumpSeconds && (
        <Notice>
          The cluster's clock jumped {duration(Math.abs(jump))} {jump > 0 ? "forward" : "back"}. If the time is wrong,
          correct it: retention follows a jump after 24 hours.
        </Notice>
      )}
      {cluster.waits_for && <Notice>A membership change is waiting: {sentence(cluster.waits_for)}</Notice>}
      <Stats>
        <Stat label="Leader" value={cluster.leader ?? "none"} note={`term ${cluster.term}`} />
        <Stat
          label="Failures tolerated"
          value={cluster.has_quorum ? cluster.failure_tolerance : "no quorum"}
          note={`${voters.filter((voter) => voter.reachable).length} of ${plural(voters.length, "voter")} reachable`}
        />
        <Stat
          label="Slots in use"
          value={`${sum(members, (member) => member.used_slots)} of ${slots}`}
          note={`${count(tasks.queued)} waiting for a slot`}
        />
        <Stat label="Outbox" value={count(tasks.unpersisted)} note="tasks not yet in PostgreSQL" />
      </Stats>
      <Card title="Members" note={`As seen by ${cluster.seen_by}`}>
        <Table
          label="Members"
          rows={members}
          rowKey={(member) => member.member_id}
          empty="This node knows no members yet."
          columns={[
            {
              header: "Member",
              kind: "main",
              cell: (member) => (
                <>
                  <span className="strong">{member.name}</span> {member.leader && <Badge status="leader" />}
                  <span className="muted small block">
                    {[member.role, member.http_address, member.version, member.waits_for].filter(Boolean).join(" · ")}
                  </span>
                </>
              ),
            },
            { header: "Status", cell: (member) => <Badge status={member.status} /> },
            {
              header: "Tasks",
              kind: "number",
              cell: (member) => (member.slots === null ? none : `${member.used_slots} of ${member.slots}`),
            },
            { header: "Log lag", kind: "number", cell: (member) => count(member.lag_entries) },
            { header: "Last contact", kind: "number", cell: (member) => duration(member.last_contact_seconds) },
            { header: "Clock", kind: "number", cell: (member) => skew(member.clock_skew_seconds) },
            may("cluster:admin") &&
              cluster.has_quorum && {
                header: "Actions",
                kind: "actions",
                cell: (member) => <MemberActions member={member} />,
              },
          ]}
        />
      </Card>
    </>
  );
}

function MemberActions({ member }: { member: Member }): ReactElement {
  const { member_id, name } = member;
  const drain = (drain: boolean, idempotencyKey: string): Promise<unknown> =>
    api("POST /api/v1/cluster/members/{member_id}/drain", { path: { member_id }, idempotencyKey, body: { drain } });
  return (
    <>
      {member.role === "voter" && !member.leader && member.status === "available" && (
        <DialogButton
          className="small"
          label="Make leader"
          subject={name}
          title={`Transfer leadership to ${name}?`}
          confirmLabel="Transfer leadership"
          onConfirm={() =>
            api("POST /api/v1/cluster/transfer-leadership", { body: { member_id } }).then(
              () => `Leadership is moving to ${name}.`,
            )
          }
        >
          <p>Writes pause briefly during the transfer. None is lost.</p>
        </DialogButton>
      )}
      {member.availability === "available" && (
        <DialogButton
          className="small"
          label="Drain"
          subject={name}
          title={`Drain ${name}?`}
          onConfirm={(_, key) => drain(true, key).then(() => `${name} gets no new tasks.`)}
        >
          <p>It gets no new tasks until you resume it. It still votes and serves requests.</p>
        </DialogButton>
      )}
      {member.status === "suspended" && (
        <ActionButton
          className="small"
          label="Resume"
          subject={name}
          onClick={(key) => drain(false, key).then(() => `${name} gets tasks again.`)}
        />
      )}
    </>
  );
}

/** The health report of the node that responded last. */
export function Components({ cluster }: { cluster?: Cluster }): ReactElement {
  return (
    <Loaded resource={useHealth()}>
      {({ components }) => {
        const hasStore = components.some(({ name }) => name === "postgresql");
        const missingStore = {
          name: "postgresql",
          status: "not_configured",
          detail: "statistics, notifications and long-term history need it",
        };
        return (
          <ul className="status-list">
            {[...components, ...(hasStore ? [] : [missingStore])].map(({ name, status, detail }) => (
              <li key={name}>
                <span>
                  {componentName(name)} {detail && <span className="muted small">{detail}</span>}
                </span>
                {name === "cluster" && status === "ok" && cluster?.failure_tolerance === 0 ? (
                  <Badge status="degraded" label="tolerates no failure" />
                ) : (
                  <Badge status={status} />
                )}
              </li>
            ))}
          </ul>
        );
      }}
    </Loaded>
  );
}

function ServiceLevels(): ReactElement {
  const levels = useResource("levels", () => api("GET /api/v1/system/service-levels", {}), { pollSeconds: 2 });
  return (
    <Card title="Service levels" note="Requests of the last hour, to all nodes">
      <Loaded resource={levels}>
        {(latest) => (
          <ul className="status-list">
            {(["availability", "latency"] as const).map((kind) => {
              const { objective, requests, violations } = latest[kind];
              const share = requests ? 1 - violations / requests : null;
              return (
                <li key={kind}>
                  <span>
                    <span className="strong">{percent(share, 2)}</span>{" "}
                    {kind === "availability"
                      ? "without a server error"
                      : `within ${duration(latest.latency_limit_seconds)}`}
                    <span className="muted small block">
                      Objective {percent(objective)} · {count(violations)} of {plural(requests, "request")} missed it
                    </span>
                  </span>
                  <Badge status={share === null ? "no_requests" : share >= objective ? "met" : "missed"} />
                </li>
              );
            })}
          </ul>
        )}
      </Loaded>
    </Card>
  );
}

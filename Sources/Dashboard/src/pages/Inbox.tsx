import { type ReactElement, useState } from "react";
import { allPages, api, read } from "../api/client";
import { failureText, type Task, useTaskPermission } from "../api/resources";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { ActionButton, DialogButton } from "../components/Dialog";
import { Empty, Loaded } from "../components/Feedback";
import { Card, Page } from "../components/Layout";
import { Pager, Table } from "../components/Table";
import { Badge, TaskLink, Time, WaitingReason } from "../components/Values";
import { count, words } from "../format";
import { Link } from "../router";
import { Deliveries } from "./automation/Deliveries";
import { type Bulk, BulkDialog } from "./BulkDialog";
import { useOrigin } from "./conversations/useOrigin";
import { RepeatedEffectsWarning, ResumeButton } from "./task/Resume";
import { TaskApprovals } from "./task/TaskApprovals";
import { UnknownOutcome } from "./task/UnknownOutcome";
import type { Target } from "./useBulkRequests";

const pageSize = 20;

function list(status: Task["status"], limit: number): Promise<{ tasks: Task[]; total: number }> {
  return read("GET /api/v1/tasks", { query: { status, limit, detail: "summary" } });
}

export function Inbox(): ReactElement {
  const { may } = useAccount();
  const waiting = useResource(
    "waiting",
    async () => {
      const [parked, running, pending] = await Promise.all([
        list("waiting_approval", pageSize),
        list("executing", 200),
        list("pending", pageSize),
      ]);
      // One step can await approval while another runs. A task that changed status between the reads counts once.
      const awaiting = [...running.tasks, ...parked.tasks, ...pending.tasks].filter(
        (task) => task.waiting?.reason === "approval",
      );
      const approvals = [...new Map(awaiting.map((task) => [task.task_id, task])).values()];
      return { approvals, moreApprovals: parked.total - parked.tasks.length, pending };
    },
    { channel: "tasks", pollSeconds: 5, throttleSeconds: 1 },
  );
  return (
    <Page title="Inbox">
      <Loaded resource={waiting}>
        {({ approvals, moreApprovals, pending }) => (
          <>
            <Card
              title="Approvals"
              actions={
                moreApprovals > 0 && <Link to="/tasks?status=waiting_approval">{count(moreApprovals)} more</Link>
              }
            >
              {approvals.length === 0 && <Empty>Nothing awaits approval.</Empty>}
              {approvals.map((task) => (
                <InboxApprovals key={task.task_id} summary={task} />
              ))}
            </Card>
            <Card
              title="Waiting tasks"
              actions={
                pending.total > pending.tasks.length && (
                  <Link to="/tasks?status=pending">All {count(pending.total)}</Link>
                )
              }
            >
              <Table
                label="Waiting tasks"
                rows={pending.tasks}
                rowKey={(task) => task.task_id}
                empty="No task is waiting to run."
                columns={[
                  {
                    header: "Task",
                    kind: "main",
                    cell: (task) => (
                      <>
                        <TaskLink task={task} />
                        <span className="muted small">{task.waiting && <WaitingReason waiting={task.waiting} />}</span>
                      </>
                    ),
                  },
                  { header: "By", cell: (task) => task.created_by },
                  { header: "Created", kind: "number", cell: (task) => <Time value={task.created_at} /> },
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
      {may("integration:read") && (
        <Deliveries
          title="Uncertain deliveries"
          note="Nothing shows whether these happened. Look at the platform, then decide."
          status="uncertain"
        />
      )}
      <DeadLetters />
      <Notifications />
    </Page>
  );
}

function InboxApprovals({ summary }: { summary: Task }): ReactElement {
  return <TaskApprovals summary={summary} facts={useOrigin(summary)} showsTask />;
}

async function allDeadLetters(): Promise<Target[]> {
  const letters = await allPages(
    (query) => read("GET /api/v1/dead-letters", { query }),
    (page) => page.dead_letters,
  );
  return letters.reverse();
}

function DeadLetters(): ReactElement {
  const { may } = useAccount();
  const mayFor = useTaskPermission();
  const [bulk, setBulk] = useState<Bulk>();
  const [cursor, setCursor] = useState("");
  const letters = useResource(
    `dead letters ${cursor}`,
    () => read("GET /api/v1/dead-letters", { query: { limit: pageSize, cursor } }),
    { channel: "tasks", throttleSeconds: 1 },
  );
  const size = letters.data?.total ?? 0;
  const resumeAll = size > 1 && may("task:execute") && (
    <button
      type="button"
      className="small"
      onClick={() => setBulk({ action: "Resume", size, targets: allDeadLetters })}
    >
      Resume all {count(size)}
    </button>
  );
  return (
    <Card
      title="Dead letters"
      note="Tasks that missed their deadline, used up their attempts, crashed nodes or have an unknown outcome"
      actions={resumeAll}
    >
      {bulk && <BulkDialog bulk={bulk} onClose={() => setBulk(undefined)} />}
      <Loaded resource={letters}>
        {({ dead_letters, next_cursor }) => (
          <>
            <Table
              label="Dead letters"
              rows={dead_letters}
              rowKey={(letter) => letter.task_id}
              empty="No dead letters."
              columns={[
                {
                  header: "Task",
                  kind: "main",
                  cell: (letter) => (
                    <>
                      <TaskLink task={letter} />
                      <span className="muted small clamp">{failureText(letter)}</span>
                      {letter.reason === "outcome_unknown" && <UnknownOutcome taskID={letter.task_id} />}
                    </>
                  ),
                },
                { header: "Reason", cell: (letter) => <Badge status="failed" label={words(letter.reason)} /> },
                { header: "Failed", kind: "number", cell: (letter) => <Time value={letter.failed_at} /> },
                {
                  header: "Actions",
                  kind: "actions",
                  cell: ({ task_id, title, ...letter }) => (
                    <>
                      {mayFor("task:execute", letter) && letter.reason !== "outcome_unknown" && (
                        <>
                          <ResumeButton className="small" taskID={task_id} subject={title} />
                          <DialogButton
                            className="small"
                            label="Replay"
                            subject={title}
                            title="Run this task again from the start?"
                            onConfirm={(_, idempotencyKey) =>
                              api("POST /api/v1/dead-letters/{task_id}/replay", {
                                path: { task_id },
                                idempotencyKey,
                              }).then(() => "The task will run again.")
                            }
                          >
                            <RepeatedEffectsWarning />
                          </DialogButton>
                        </>
                      )}
                      {mayFor("task:cancel", letter) && (
                        <DialogButton
                          className="small"
                          label="Purge"
                          subject={title}
                          title="Purge this dead letter?"
                          isDestructive
                          onConfirm={() =>
                            api("DELETE /api/v1/dead-letters/{task_id}", { path: { task_id } }).then(
                              () => "Purged the dead letter.",
                            )
                          }
                        >
                          <p>It leaves this list. The failed task stays in the history.</p>
                        </DialogButton>
                      )}
                    </>
                  ),
                },
              ]}
            />
            <Pager cursor={cursor} next={next_cursor} onChange={setCursor} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Notifications(): ReactElement {
  const { name } = useAccount();
  const [cursor, setCursor] = useState("");
  const unread = useResource(
    `notifications ${cursor}`,
    () => api("GET /api/v1/notifications", { query: { unread: true, limit: pageSize, cursor } }),
    { pollSeconds: 5 },
  );
  async function markRead(ids: string[]): Promise<undefined> {
    await Promise.all(
      ids.map((notification_id) =>
        api("POST /api/v1/notifications/{notification_id}/read", { path: { notification_id } }),
      ),
    );
    return undefined;
  }
  const shown = unread.data?.notifications.map((one) => one.notification_id) ?? [];
  return (
    <Card
      title="Notifications"
      note={`Unread, for ${name}`}
      actions={
        shown.length > 1 && (
          <ActionButton
            className="small"
            label={`Mark these ${shown.length} as read`}
            onClick={() => markRead(shown)}
          />
        )
      }
    >
      <Loaded resource={unread}>
        {({ notifications, next_cursor }) => (
          <>
            <Table
              label="Notifications"
              rows={notifications}
              rowKey={(one) => one.notification_id}
              empty="No unread notifications."
              columns={[
                {
                  header: "Task",
                  kind: "main",
                  cell: (one) => (
                    <>
                      <TaskLink task={one} />
                      <span className="muted small clamp">
                        {one.reason
                          ? failureText(one)
                          : (one.summary?.replaceAll("`", "") ?? (one.step && `Step ${one.step}`))}
                      </span>
                    </>
                  ),
                },
                { header: "Event", cell: ({ event }) => <Badge status={event.replace("task_", "")} /> },
                { header: "Time", kind: "number", cell: (one) => <Time value={one.occurred_at} /> },
                {
                  header: "Actions",
                  kind: "actions",
                  cell: (one) => (
                    <ActionButton
                      className="small"
                      label="Mark as read"
                      subject={one.title ?? one.task_id}
                      onClick={() => markRead([one.notification_id])}
                    />
                  ),
                },
              ]}
            />
            <Pager cursor={cursor} next={next_cursor} onChange={setCursor} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

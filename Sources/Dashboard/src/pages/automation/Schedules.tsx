import type { ReactElement } from "react";
import { allPages, api } from "../../api/client";
import { useTaskPermission } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field, type FormValues } from "../../components/Form";
import { Card, Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { count, dateTime, none } from "../../format";
import { Link, taskPath } from "../../router";
import { Owner } from "./Owner";
import { PauseNotice } from "./shared";
import { readTask, TaskFields } from "./TaskFields";

type Schedule = Schemas["Schedule"];

const overlaps: Record<Schedule["overlap"], string> = {
  skip: "Skip the new run",
  buffer_one: "Start it when the previous one ends",
  cancel_other: "Cancel the previous one",
  allow: "Run both",
};
const catchUps: Record<Schedule["catch_up"], string> = {
  latest: "Run the latest missed time",
  none: "Run none",
  all: "Run all missed times",
};
const unitSeconds: Record<string, number> = { m: 60, h: 3600, d: 86_400 };

export function Schedules(): ReactElement {
  const { may } = useAccount();
  const mayFor = useTaskPermission();
  const schedules = useResource(
    "schedules",
    () =>
      allPages(
        (query) => api("GET /api/v1/schedules", { query }),
        (page) => page.schedules,
      ),
    { pollSeconds: 5 },
  );
  return (
    <Page title="Schedules" actions={may("task:create") && <ScheduleEditor />}>
      <PauseNotice />
      <Card title="Recurring tasks">
        <Loaded resource={schedules}>
          {(all) => (
            <Table
              label="Schedules"
              rows={all}
              rowKey={(one) => one.schedule_id}
              empty="No schedules."
              columns={[
                { header: "Schedule", kind: "main", cell: (one) => <Summary schedule={one} /> },
                { header: "Owner", cell: (one) => <Owner of={one} /> },
                {
                  header: "Next",
                  cell: (one) => (one.enabled ? <Time value={one.next_times[0]} /> : <Badge status="paused" />),
                },
                { header: "Last run", cell: ({ recent_runs: [run] }) => (run ? <Run run={run} /> : none) },
                {
                  header: "Actions",
                  kind: "actions",
                  cell: (one) => mayFor("task:create", { created_by: one.owner }) && <Actions schedule={one} />,
                },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

function Summary({ schedule }: { schedule: Schedule }): ReactElement {
  const { name, cron, timezone, every_seconds, next_times, counts } = schedule;
  return (
    <details>
      <summary>
        <span className="strong">{name}</span>{" "}
        <span className="muted small">{cron ? `${cron} (${timezone})` : `every ${interval(every_seconds ?? 0)}`}</span>
      </summary>
      <p className="small">
        {Object.entries(counts)
          .map(([outcome, number]) => `${count(number)} ${outcome}`)
          .join(", ")}
        . The next times:
      </p>
      <ul className="small">
        {next_times.map((time) => (
          <li key={time}>{dateTime(time)}</li>
        ))}
      </ul>
    </details>
  );
}

function Run({ run }: { run: Schedule["recent_runs"][number] }): ReactElement {
  if (!run.task_id) return <span className="small error">{run.error}</span>;
  return (
    <Link to={taskPath(run.task_id)}>
      <Time value={run.scheduled_for} />
    </Link>
  );
}

function Actions({ schedule }: { schedule: Schedule }): ReactElement {
  const path = { schedule_id: schedule.schedule_id };
  async function run(idempotencyKey: string): Promise<string> {
    await api("POST /api/v1/schedules/{schedule_id}/run", { path, idempotencyKey });
    return "Submitted the task.";
  }
  async function toggle(): Promise<undefined> {
    await api("PATCH /api/v1/schedules/{schedule_id}", { path, body: { enabled: !schedule.enabled } });
    return undefined;
  }
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/schedules/{schedule_id}", { path });
    return "Deleted the schedule.";
  }
  const button = { className: "small", subject: schedule.name };
  return (
    <>
      <DialogButton {...button} label="Run now" title={`Run ${schedule.name} now?`} onConfirm={(_, key) => run(key)}>
        <p>It submits one more task, with all its effects. The scheduled times stay as they are.</p>
      </DialogButton>
      <ActionButton {...button} label={schedule.enabled ? "Pause" : "Resume"} onClick={toggle} />
      <ScheduleEditor schedule={schedule} />
      <DialogButton {...button} label="Delete" title={`Delete ${schedule.name}?`} isDestructive onConfirm={remove} />
    </>
  );
}

function options(labels: Record<string, string>): ReactElement[] {
  return Object.entries(labels).map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}

/** In the largest unit that leaves a whole number. */
function interval(seconds: number): string {
  const fitting = Object.entries(unitSeconds).filter(([, size]) => seconds % size === 0);
  const [unit, size] = fitting.at(-1) ?? ["s", 1];
  return `${seconds / size}${unit}`;
}

function timing({ cron, every_seconds }: Schedule): string {
  return cron ?? interval(every_seconds ?? 0);
}

function ScheduleEditor({ schedule }: { schedule?: Schedule }): ReactElement {
  async function save(values: FormValues, idempotencyKey: string): Promise<string> {
    const when = values("when").trim();
    const [, amount, unit = ""] = /^(\d+) ?([smhd]?)$/.exec(when) ?? [];
    const body = {
      name: values("name").trim(),
      ...(amount ? { every_seconds: Number(amount) * (unitSeconds[unit] ?? 1) } : { cron: when }),
      timezone: values("timezone").trim(),
      overlap: values("overlap") as Schedule["overlap"],
      catch_up: values("catch_up") as Schedule["catch_up"],
      task: readTask(values, schedule?.task),
    };
    if (schedule)
      await api("PATCH /api/v1/schedules/{schedule_id}", { path: { schedule_id: schedule.schedule_id }, body });
    else await api("POST /api/v1/schedules", { body, idempotencyKey });
    return "Saved the schedule.";
  }
  const task = schedule?.task ?? { title: "Scan of {{schedule.time}}", task_type: "security_scan", target: "." };
  return (
    <DialogButton
      className={schedule ? "small" : "primary"}
      label={schedule ? "Edit" : "New schedule"}
      subject={schedule?.name}
      title={schedule ? `Edit ${schedule.name}` : "New schedule"}
      confirmLabel="Save"
      onConfirm={save}
    >
      <Field label="Name">
        <input name="name" required defaultValue={schedule?.name} />
      </Field>
      <Field label="When" hint="A cron expression such as 0 3 * * mon-fri, or an interval such as 15m. It runs as you.">
        <input name="when" required defaultValue={schedule && timing(schedule)} spellCheck={false} />
      </Field>
      <Field label="Time zone">
        <input
          name="timezone"
          required
          defaultValue={schedule?.timezone ?? Intl.DateTimeFormat().resolvedOptions().timeZone}
        />
      </Field>
      <Field label="If the previous task is unfinished">
        <select name="overlap" defaultValue={schedule?.overlap}>
          {options(overlaps)}
        </select>
      </Field>
      <Field label="After an outage">
        <select name="catch_up" defaultValue={schedule?.catch_up}>
          {options(catchUps)}
        </select>
      </Field>
      <TaskFields task={task} />
    </DialogButton>
  );
}

import type { Schemas } from "../api/schema";

type NewTask = Schemas["NewTask"];

/** Quotes a word for a POSIX shell. */
function quote(word: string): string {
  return /^[\w./:=@,+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function join(lines: string[]): string {
  return lines.join(" \\\n  ");
}

export function curlCommand(task: NewTask, url: string): string {
  return join([
    `curl ${quote(`${url}/api/v1/tasks`)}`,
    '-H "Authorization: Bearer $AMAS_TOKEN"',
    "-H 'Content-Type: application/json'",
    `-d ${quote(JSON.stringify(task))}`,
  ]);
}

/**
 * @param isUntyped whether the agent declares no types, by which `--parameter` could tell 7 from "7"
 * @param attached the names of the attached files
 */
export function amasCommand(task: NewTask, url: string, isUntyped = false, attached: string[] = []): string {
  const attachments = attached.map((name) => ` --attach ${quote(`./${name}`)}`).join("");
  const start = `amas task submit --url ${quote(url)}${attachments}`;
  // Plans have no options.
  if (task.plan) return `printf %s ${quote(JSON.stringify(task))} |\n  ${start} --file -`;
  const options: Array<[string, string | number | null | undefined]> = [
    ["type", task.task_type],
    ["title", task.title],
    ["description", task.description],
    ["target", task.target],
    ["secret", task.secret],
    ["baseline", task.baseline_task_id],
    ["agent", task.agents?.[0]],
    ["selection", task.selection],
    ["parameters", isUntyped ? JSON.stringify(task.parameters) : undefined],
    ...Object.entries((!isUntyped && task.parameters) || {}).map(([name, value]): [string, string] => [
      "parameter",
      `${name}=${value}`,
    ]),
    ["priority", task.priority],
    ["deadline", task.deadline_seconds],
    ["on-deadline", task.on_deadline],
    ["max-attempts", task.max_attempts],
    ["budget-usd", task.budget_usd],
    ["on-budget", task.on_budget],
    ["team", task.team ?? undefined],
    ...(task.tags ?? []).map((tag): [string, string] => ["tag", tag]),
    ["concurrency-key", task.concurrency_key],
    ["concurrency-limit", task.concurrency_limit],
  ];
  const given = options
    .filter(([, value]) => value != null)
    .map(([name, value]) => `--${name}${`${value}`.startsWith("-") ? "=" : " "}${quote(`${value}`)}`);
  return join([start, ...given, task.auto_execute === false ? "--hold" : "--wait"]);
}

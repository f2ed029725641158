/** Turns the arguments of waits and children into their names and requests. The names are a stored format. */

import { inspect } from "node:util";
import { NonRetryableError, Rejected } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { Command } from "../replay/commands.ts";
import { type Key, labelOf } from "../replay/names.ts";
import { NewMessages } from "../replay/new-messages.ts";
import type { Branch } from "../replay/tree.ts";
import { type Conditions, Wait, type WaitOptions } from "../replay/waits.ts";
import { checkFiles, type FileInput, isBlob, isUpload, storeFiles, type Upload } from "../transport/file-inputs.ts";
import type { File } from "../values/file.ts";
import { type Json, parse, snakeCased, stringify } from "../values/json.ts";
import { type Task, type TaskFields, taskOf } from "../values/task.ts";
import { digest, digestOfValue } from "../values/text.ts";

/** Seconds, or a point in time. */
export type When = number | Date;

/** The options of `ctx.receive`. */
export interface ReceiveOptions extends Pick<WaitOptions, "signal"> {
  /** Seconds or a date. By default there is none. */
  timeout?: When;
}

/** The options of `ctx.select`. */
export interface SelectOptions extends ReceiveOptions {
  /** IDs from `ctx.spawn`. */
  children?: readonly string[];
}

/**
 * What has ended a `ctx.select`. Its `kind` is a message with `topic`, `value` and `sentBy`, a child with its `task`,
 * or the timeout.
 */
export type Selected =
  | { kind: "message"; topic: string; value: Json; sentBy: string }
  | { kind: "child"; task: Task }
  | { kind: "timeout" };

/** The options of `ctx.approval`. */
export interface ApprovalOptions extends WaitOptions {
  /** What the user reads. The default is the request's name. */
  subject?: string;
  /** A decision holds only for these. Compute them from parameters and checkpoints. */
  details?: object;
  /** Seconds or a date. By default there is none. */
  timeout?: When;
  /** Lets the holder of a conversation token see and decide the request. */
  public?: boolean;
}

/** A granted approval request. */
export interface Approval {
  /** Who has approved it. */
  approvedBy: string;
  /** The reason that they gave, or empty. */
  reason: string;
}

/** The options of `ctx.spawn`. */
export interface SpawnOptions extends TaskFields {
  /** The child's `ctx.files`. A path identifies the child in a replay, which does not read that file again. */
  files?: Iterable<FileInput>;
  /** A detached child is not cancelled with its parent. */
  detached?: boolean;
  /** Identifies the child in a replay, in place of its parameters and fields. */
  key?: Key;
}

/** The options of an agent's message. It takes no `description`, `target`, `secret` or concurrency key. */
export interface ReportOptions extends TaskFields {
  /** The new turn's `ctx.files`, as for `ctx.spawn`. */
  files?: Iterable<FileInput>;
  /** Shows the turn to the holders of the conversation's tokens. */
  public?: boolean;
  /** Identifies the call in a replay, in place of its value and fields. */
  key?: Key;
}

/** A conversation that an agent reaches with `ctx.conversation`. */
export interface Target {
  agent: string;
  key: string;
  shared: boolean;
}

/** `subject` names the call that an older cluster does not serve. */
export function checkChats(attempt: Attempt, subject: string): void {
  if (attempt.lease.job.features?.includes("chats")) return;
  throw new NonRetryableError(
    `${subject} needs state machine version 14; finish the cluster's upgrade, and resume the task`,
  );
}

/** JavaScript has no compiler that notices a misspelt or misplaced option. */
export function checkOptions(subject: string, options: object, known: string[]): void {
  if (typeof options !== "object" || options === null || options instanceof Date) {
    throw new NonRetryableError(`the options of ${subject} must be an object with any of ${known.join(", ")}`);
  }
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw new NonRetryableError(`${subject} has no option ${unknown}; it takes ${known.join(", ")}`);
}

export function delay(attempt: Attempt, when: When, options: WaitOptions): Wait {
  checkOptions("ctx.delay", options, ["key", "signal"]);
  return new Wait(attempt, "(delay)", timeoutOf(when ?? null), options, () => undefined);
}

export function receive(attempt: Attempt, topic: string, options: ReceiveOptions): Wait {
  checkOptions("ctx.receive", options, ["timeout", "signal"]);
  const conditions = { topics: [topic], ...timeoutOf(options.timeout) };
  return new Wait(attempt, `(receive) ${labelOf(topic)}`, conditions, options, ({ value }) => value);
}

/** Its value is the protocol's. */
export function select(attempt: Attempt, givenTopics: readonly string[], options: SelectOptions): Wait {
  checkOptions("ctx.select", options, ["children", "timeout", "signal"]);
  const topics = distinct(givenTopics, "the topics of ctx.select");
  const children = distinct(options.children ?? [], "the children of ctx.select");
  const conditions = {
    ...(topics.length > 0 && { topics }),
    ...(children.length > 0 && { children, any: true }),
    ...timeoutOf(options.timeout),
  };
  const label = `(select) ${digestOfValue([topics, children], "the topics")}`;
  return new Wait(attempt, label, conditions, options, (value) => value);
}

export function approval(attempt: Attempt, name: string, options: ApprovalOptions): Wait {
  checkOptions("ctx.approval", options, ["subject", "details", "timeout", "public", "key", "signal"]);
  const subject = options.subject || name;
  const details = parse(stringify(options.details ?? {}, `the approval request "${name}"`));
  // With the digest in the name, no replay can give a decision to a request for something else.
  const content = digestOfValue(Object.keys(details).length > 0 ? details : subject, name);
  const conditions = { approval: { name, subject, details, public: options.public }, ...timeoutOf(options.timeout) };
  return new Wait(attempt, `(decision) ${labelOf(name)} ${content}`, conditions, options, (outcome): Approval => {
    if (!outcome.approved) throw new Rejected(name, outcome.decided_by ?? null, outcome.reason ?? "");
    return { approvedBy: outcome.decided_by, reason: outcome.reason };
  });
}

export function join(attempt: Attempt, given: readonly string[]): Wait {
  const children = distinct(given, "the children of ctx.join");
  const ids = [...given];
  return new Wait(attempt, `(join) ${digestOfValue(children, "the children")}`, { children }, {}, ({ tasks }) => {
    const documents = new Map(children.map((id, index) => [id, tasks[index]]));
    const missing = { reason: "not_found", message: "the task was deleted, or is not a child of this task" };
    return ids.map((id) => taskOf(documents.get(id) ?? { task_id: id, status: "failed", error_details: missing }));
  });
}

export function spawn(attempt: Attempt, taskType: string, parameters: object, options: SpawnOptions): Command {
  const { key, files, detached = false, title = taskType, ...fields } = options;
  const request = { task: { title, task_type: taskType, parameters, ...snakeCased(fields) }, detached };
  return identified(attempt, `(spawn) ${labelOf(taskType)}`, "spawn", request, { key, files });
}

/** Without `to`, the message goes to the conversation of the task's turn. */
export function sendToConversation(
  attempt: Attempt,
  value: unknown,
  options: ReportOptions,
  to?: Target & { waits: boolean },
): Command {
  const { key, files, ...fields } = options;
  const request = { message: { ...snakeCased(fields), value: value ?? null }, ...(to && { to }) };
  return identified(attempt, "(send)", "send", request, { key, files });
}

export function newMessages(attempt: Attempt, branch: Branch, options: { key?: Key }): Command {
  checkOptions("ctx.newMessages", options, ["key"]);
  checkChats(attempt, "ctx.newMessages");
  if (branch.lineage.some(({ contest }) => contest)) {
    throw new NonRetryableError("the loser of a race would drop what ctx.newMessages takes; call it outside");
  }
  if (attempt.lease.job.conversation) return new NewMessages(attempt, options.key);
  throw new NonRetryableError("ctx.newMessages works only in a turn of a conversation");
}

export function cancel(attempt: Attempt, child: string): Command {
  return new Command(attempt, `(cancel) ${labelOf(child)}`, "checkpoint", { value: null, cancel_child: child });
}

function identified(
  attempt: Attempt,
  label: string,
  route: "spawn" | "send",
  given: object,
  { key, files: inputs }: Pick<SpawnOptions, "key" | "files">,
): Command {
  const files = checkFiles(inputs);
  if (files.length > 0) attempt.files.checkAvailable();
  const member = route === "spawn" ? "task" : "message";
  const including = (request: Json, list: unknown): object => ({
    ...request,
    [member]: { ...request[member], files: list },
  });
  const described = files.map((file) => (isUpload(file) ? identityOf(file) : file));
  const request = files.length > 0 ? including(given, described) : given;
  const content = key === undefined ? ` ${digestOfValue(request, `"${label}"`)}` : "";
  const command = new Command(attempt, label + content, route, request, key);
  if (!files.some(isUpload)) return command;
  const create = (upload: Upload): Promise<File> => attempt.files.create(upload);
  command.upload = async (fields): Promise<object> => including(fields, await storeFiles(files, create));
  return command;
}

/** What is known of a new file without reading it. */
function identityOf({ name, mediaType, data }: Upload): object {
  if (isBlob(data)) return { name, mediaType, size: data.size };
  return { name, mediaType, ...("path" in data ? data : { digest: digest(data) }) };
}

export function timeoutOf(when: When | null | undefined): Conditions {
  if (when === undefined) return {};
  if (when instanceof Date && when.toJSON()) return { until: when.toJSON() };
  if (typeof when === "number" && Number.isFinite(when)) return { seconds: Math.max(0, when) };
  throw new NonRetryableError(`the time ${inspect(when)} must be a number of seconds or a Date`);
}

function distinct(texts: readonly string[], subject: string): string[] {
  if (!Array.isArray(texts) || texts.some((text) => typeof text !== "string")) {
    throw new NonRetryableError(`${subject} must be an array of strings; await each promise first`);
  }
  return [...new Set(texts)].sort();
}

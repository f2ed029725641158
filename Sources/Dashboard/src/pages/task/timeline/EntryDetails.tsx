import type { ReactElement, ReactNode } from "react";
import type { Entry, Journal } from "../../../api/journal";
import type { Execution } from "../../../api/resources";
import { Files } from "../../../components/Files";
import { Facts } from "../../../components/Layout";
import { ReadableValue } from "../../../components/ReadableValue";
import { CodeBlock } from "../../../components/Values";
import { dateTime, size } from "../../../format";
import { exactText, revealed } from "../../../json";
import { Link, taskPath } from "../../../router";
import { ChangedFiles } from "./ChangedFiles";
import { Conversation, MessageText } from "./Conversation";
import { cutOffText } from "./describe";
import { OfferedTools } from "./OfferedTools";
import { ProviderAttempts } from "./ProviderAttempts";

interface Props {
  taskID: string;
  entry: Entry;
  journal: Journal;
  executions: Execution[];
}

function text(label: string, content: string | null | undefined): ReactNode {
  return (
    content && (
      <>
        <CodeBlock label={label} text={revealed(content)} />
        <Files value={content} />
      </>
    )
  );
}

function value(label: string, content: unknown): ReactNode {
  return content !== undefined && <ReadableValue label={label} value={content} />;
}

function providerCalls(attempts: Execution["provider_attempts"] = []): ReactNode {
  return attempts.length > 0 && <ProviderAttempts attempts={attempts} />;
}

function attemptFacts({ entry, journal, executions }: Props): Record<string, ReactNode> {
  // A task that ran before the cluster had journals, or while PostgreSQL was down, has its calls only here.
  const execution = executions.find(({ step, attempt }) => step === entry.step && attempt === entry.attempt);
  const hasCalls = journal.entries.some(({ kind, step }) => kind === "model_call" && step === entry.step);
  return {
    Traceback: text("traceback", entry.traceback),
    Agent: entry.name !== entry.step && entry.name,
    Worker: entry.worker,
    Version: entry.version,
    Node: entry.node,
    Summary: entry.node && execution?.summary,
    "Provider calls": !hasCalls && providerCalls(execution?.provider_attempts),
  };
}

function checkpointFacts({ taskID, entry, journal }: Props): Record<string, ReactNode> {
  const { value: stored, value_preview, value_bytes, replayed } = entry;
  const isHidden = journal.showsContent && entry.status === "completed" && stored === undefined && !value_preview;
  return {
    Value: isHidden ? "Not shown in the journal." : value("value", stored),
    Arguments: value("arguments", entry.arguments),
    "Start of the value": text("start of the value", value_preview),
    "Changed files": entry.changed_file_count !== undefined && <ChangedFiles taskID={taskID} entry={entry} />,
    Size: value_bytes !== undefined && size(value_bytes),
    "Next attempt":
      replayed !== undefined && (replayed ? "Gets this error again without a call." : "Calls the function again."),
  };
}

function modelCallFacts({ entry, journal }: Props): Record<string, ReactNode> {
  const notRecorded = journal.showsContent && "Not recorded. The setting journal.record_prompts records prompts.";
  return {
    Prompt: entry.prompt ? <Conversation ids={entry.prompt} messages={journal.messages} /> : notRecorded,
    "Offered tools": !!entry.tools?.length && <OfferedTools ids={entry.tools} tools={journal.tools} />,
    Parameters: Object.keys(entry.parameters ?? {}).length > 0 && text("parameters", exactText(entry.parameters)),
    "Not sent as given": entry.dropped_parameters?.join(", "),
    Response: entry.response && <MessageText message={entry.response} />,
    "Finish reason": entry.cut_off ? `${entry.finish_reason}: ${cutOffText(entry)}` : entry.finish_reason,
    "Provider calls": providerCalls(entry.provider_attempts),
  };
}

function factsOfKind(props: Props): Record<string, ReactNode> {
  const { entry } = props;
  switch (entry.kind) {
    case "attempt":
      return attemptFacts(props);
    case "checkpoint":
      return checkpointFacts(props);
    case "model_call":
      return modelCallFacts(props);
    case "tool_call":
      return { Arguments: value("arguments", entry.arguments), Result: value("result", entry.result ?? undefined) };
    case "approval":
      return {
        Request: entry.name,
        Details: value("details", entry.details),
        "Decided by": entry.decided_by,
        Reason: entry.reason,
      };
    case "log":
      return { Message: text("message", entry.message), Logger: entry.name, Checkpoint: entry.checkpoint };
    case "resume":
      return { "Resumed by": entry.resumed_by, [entry.settled ? "Settled" : "From"]: entry.name };
    case "move":
      return { "From version": entry.from_version, "To version": entry.version, "Moved by": entry.moved_by };
    case "wait":
      return {
        Checkpoint: entry.name,
        Topics: revealed(entry.topics?.join(", ") ?? ""),
        Deadline: entry.until && dateTime(entry.until),
      };
    case "child":
      return {
        Task: entry.task_id && <Link to={taskPath(entry.task_id)}>{entry.task_id}</Link>,
        Checkpoint: entry.name,
        Detached: entry.detached && "It continues if this task is cancelled.",
      };
    case "message":
      return {
        Value: value("value", entry.value),
        "Start of the value": text("start of the value", entry.value_preview),
        "Sent by": entry.sent_by,
        "Dropped by": entry.dropped_by,
      };
    case "stream":
      return { "Items and markers": entry.count };
    case "gap":
      return { Reason: entry.reason };
  }
}

/** The input, the output and the error of one entry. */
export function EntryDetails(props: Props): ReactElement {
  const { error, traceback, step, attempt, started_at, ended_at } = props.entry;
  const start = dateTime(started_at);
  const end = ended_at ? dateTime(ended_at) : start;
  return (
    <Facts
      items={{
        // A traceback ends with its error.
        Error: !traceback?.includes(error ?? "") && text("error", error),
        ...factsOfKind(props),
        Step: step && (attempt ? `${step}, attempt ${attempt}` : step),
        Time: end === start ? start : `${start} to ${end}`,
      }}
    />
  );
}

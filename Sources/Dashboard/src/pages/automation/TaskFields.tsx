import { type ReactElement, useId } from "react";
import { useAgents } from "../../api/resources";
import { Field, type FormValues } from "../../components/Form";
import { Pairs, pairsFrom, readValues } from "../../components/Pairs";

type Fields = Record<string, unknown>;

const textFields = ["task_type", "title", "description", "target", "concurrency_key"];

/** The task that a schedule or a rule submits. */
export function TaskFields({ task }: { task: Fields }): ReactElement {
  const list = useId();
  const types = new Set(useAgents().data?.flatMap((agent) => agent.task_types));
  const text = (name: string): { name: string; defaultValue: string } => ({
    name: `task.${name}`,
    defaultValue: `${task[name] ?? ""}`,
  });
  const others = Object.keys(task).filter((name) => !textFields.includes(name) && name !== "parameters");
  return (
    <>
      <Field label="Task type">
        <input {...text("task_type")} list={list} required spellCheck={false} />
      </Field>
      <datalist id={list}>
        {[...types].map((type) => (
          <option key={type} value={type} />
        ))}
      </datalist>
      <Field label="Title">
        <input {...text("title")} required />
      </Field>
      <Field label="Description">
        <textarea {...text("description")} rows={2} />
      </Field>
      <Field label="Target">
        <input {...text("target")} spellCheck={false} />
      </Field>
      <Pairs group="task.parameters" legend="Parameters" noun="parameter" initial={pairsFrom(task.parameters)} />
      <Field label="Concurrency key" hint={others.length > 0 && `These fields stay as they are: ${others.join(", ")}.`}>
        <input {...text("concurrency_key")} spellCheck={false} />
      </Field>
    </>
  );
}

/** @param old its fields without an input are kept */
export function readTask(values: FormValues, old: Fields | undefined): Fields {
  const task: Fields = { ...old, parameters: readValues(values, "task.parameters") };
  for (const name of textFields) task[name] = values(`task.${name}`).trim() || undefined;
  return task;
}

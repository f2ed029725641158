import type { ReactElement } from "react";
import type { Schemas } from "../../api/schema";
import { Field, type FormValues } from "../../components/Form";
import { fieldLabel } from "../../format";
import { parseJSON } from "./shared";

type PlatformField = Schemas["PlatformField"];
const jsonTypes: string[] = ["object", "list", "findings"];

function shown(value: unknown, field: PlatformField): string {
  if (value === undefined || value === null) return "";
  if (field.type === "texts" && Array.isArray(value)) return value.join(", ");
  return typeof value === "string" ? value : JSON.stringify(value);
}

interface Props {
  fields: PlatformField[];
  /** Keeps the inputs of several groups in one form apart. */
  group: string;
  values?: Record<string, unknown>;
}

function input(field: PlatformField, { group, values }: Props): ReactElement {
  const common = {
    name: `${group}.${field.name}`,
    required: field.required,
    defaultValue: shown(values?.[field.name], field),
  };
  if (field.type === "boolean" || field.type === "choice") {
    return (
      <select {...common}>
        {["", ...(field.type === "boolean" ? ["true", "false"] : field.choices)].map((choice) => (
          <option key={choice}>{choice}</option>
        ))}
      </select>
    );
  }
  if (field.type === "markdown" || field.name === "private_key" || jsonTypes.includes(field.type))
    return <textarea {...common} rows={3} spellCheck={field.type === "markdown"} />;
  if (group === "credentials") return <input {...common} type="password" autoComplete="new-password" />;
  return <input {...common} placeholder={shown(field.default, field)} spellCheck={false} autoCapitalize="none" />;
}

/** The inputs for fields that the cluster describes. */
export function PlatformFields(props: Props): ReactElement {
  return (
    <>
      {props.fields.map((field) => (
        <Field
          key={field.name}
          label={fieldLabel(field.name)}
          hint={field.summary.replaceAll("`", "") + (jsonTypes.includes(field.type) ? " As JSON." : "")}
        >
          {input(field, props)}
        </Field>
      ))}
    </>
  );
}

function parsed(text: string, field: PlatformField): unknown {
  if (field.type === "texts") return text.split(/[\s,]+/).filter(Boolean);
  return ["text", "markdown", "choice"].includes(field.type) ? text : parseJSON(text, fieldLabel(field.name));
}

/** An empty input is null, which removes a stored value. */
export function readFields(values: FormValues, fields: PlatformField[], group: string): Record<string, unknown> {
  return Object.fromEntries(
    fields.map((field) => {
      const text = values(`${group}.${field.name}`).trim();
      return [field.name, text ? parsed(text, field) : null];
    }),
  );
}

import { type ReactElement, useState } from "react";
import { parseExact } from "../json";
import type { FormValues } from "./Form";

export interface Pair {
  name: string;
  operator?: string;
  text: string;
}

/** Text that is JSON counts as that value. A number that would be written differently, such as 1.10, stays text. */
export function valueFrom(text: string): unknown {
  try {
    const value = parseExact(text);
    return typeof value === "number" && `${value}` !== text ? text : value;
  } catch {
    return text;
  }
}

export function textFrom(value: unknown): string {
  return typeof value === "string" && valueFrom(value) === value && !value.includes("\n")
    ? value
    : JSON.stringify(value);
}

export function pairsFrom(values: unknown): Pair[] {
  return Object.entries(values ?? {}).map(([name, value]) => ({ name, text: textFrom(value) }));
}

export function readPairs(values: FormValues, group: string): Pair[] {
  const pairs: Pair[] = JSON.parse(values(group) || "[]");
  return pairs.map((pair) => ({ ...pair, name: pair.name.trim() })).filter((pair) => pair.name);
}

export function readValues(values: FormValues, group: string): Record<string, unknown> {
  return Object.fromEntries(readPairs(values, group).map(({ name, text }) => [name, valueFrom(text)]));
}

interface Props {
  /** The name of the form's field. */
  group: string;
  legend: string;
  /** What one row is, in lower case. */
  noun: string;
  initial: Pair[];
  /** Labels by value, for a choice between the name and the value. */
  operators?: Record<string, string>;
}

/** An editable list of names with values. */
export function Pairs({ group, legend, noun, initial, operators }: Props): ReactElement {
  const [rows, setRows] = useState(() => initial.map((pair, id) => ({ ...pair, id })));
  function change(id: number, fields: Partial<Pair>): void {
    setRows(rows.map((row) => (row.id === id ? { ...row, ...fields } : row)));
  }
  function add(): void {
    setRows([...rows, { name: "", text: "", id: (rows.at(-1)?.id ?? 0) + 1 }]);
  }
  return (
    <fieldset className="pairs">
      <legend>{legend}</legend>
      <input type="hidden" name={group} value={JSON.stringify(rows)} />
      {rows.map(({ id, name, operator, text }, index) => (
        <div key={id} className="pair">
          <input
            aria-label={`Key of ${noun} ${index + 1}`}
            placeholder="name"
            required
            spellCheck={false}
            value={name}
            onChange={({ target }) => change(id, { name: target.value })}
          />
          {operators && (
            <select
              aria-label={`Comparison of ${noun} ${index + 1}`}
              value={operator}
              onChange={({ target }) => change(id, { operator: target.value })}
            >
              {Object.entries(operators).map(([value, label]) => (
                <option key={value} value={value}>
                  {label}
                </option>
              ))}
            </select>
          )}
          <input
            aria-label={`Value of ${noun} ${index + 1}`}
            placeholder="value"
            spellCheck={false}
            value={text}
            onChange={({ target }) => change(id, { text: target.value })}
          />
          <button
            type="button"
            className="small"
            aria-label={`Remove ${noun} ${index + 1}`}
            onClick={() => setRows(rows.filter((row) => row.id !== id))}
          >
            Remove
          </button>
        </div>
      ))}
      <div>
        <button type="button" className="small" onClick={add}>
          Add a {noun}
        </button>
      </div>
    </fieldset>
  );
}

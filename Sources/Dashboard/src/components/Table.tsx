import type { ReactElement, ReactNode } from "react";
import { Empty } from "./Feedback";

export interface Column<Row> {
  header: string;
  cell: (row: Row) => ReactNode;
  /** Replaces the header's text. */
  headerContent?: ReactNode;
  /** `main` takes the spare width; `control` and `actions` have no visible header. */
  kind?: "main" | "number" | "control" | "actions";
}

interface Props<Row> {
  label: string;
  rows: Row[];
  rowKey: (row: Row, index: number) => string | number;
  columns: Array<Column<Row> | false>;
  empty: ReactNode;
}

/** At phone width each row becomes a block of labelled values. */
export function Table<Row>({ label, rows, rowKey, columns, empty }: Props<Row>): ReactElement {
  if (rows.length === 0) return <Empty>{empty}</Empty>;
  const shown = columns.filter((column): column is Column<Row> => column !== false);
  return (
    <table className="data" aria-label={label}>
      <thead>
        <tr>
          {shown.map(({ header, headerContent, kind }) => (
            <th key={header} scope="col" className={kind}>
              {headerContent ?? <span className={kind === "actions" ? "visually-hidden" : undefined}>{header}</span>}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row, index) => (
          <tr key={rowKey(row, index)}>
            {shown.map(({ header, cell, kind }) => (
              <td key={header} className={kind} data-label={header}>
                {cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface PagerProps {
  /** The cursor of the shown page; empty on the first. */
  cursor?: string;
  next: string | null;
  onChange: (cursor: string) => void;
}

export function Pager({ cursor, next, onChange }: PagerProps): ReactElement | null {
  if (!cursor && !next) return null;
  return (
    <div className="row end">
      <button type="button" disabled={!cursor} onClick={() => onChange("")}>
        Newest
      </button>
      <button type="button" disabled={!next} onClick={() => next && onChange(next)}>
        Older
      </button>
    </div>
  );
}

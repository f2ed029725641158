import { cloneElement, type FormEvent, type ReactElement, type ReactNode, useId } from "react";

interface FieldProps {
  label: string;
  hint?: ReactNode;
  error?: string;
  /** One input, select or textarea. */
  children: ReactElement;
}

export function Field({ label, hint, error, children }: FieldProps): ReactElement {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {cloneElement(children, {
        id,
        "aria-describedby": hint || error ? `${id}-hint` : undefined,
        "aria-invalid": !!error,
      })}
      {(hint || error) && (
        <p id={`${id}-hint`} className={error ? "small error" : "small muted"}>
          {error ?? hint}
        </p>
      )}
    </div>
  );
}

interface ChoicesProps<Value> {
  legend: string;
  options: Array<{ value: Value; hint?: string }>;
  chosen: Value[];
  onChange: (chosen: Value[]) => void;
}

/** Checkboxes. `chosen` keeps the order in which they were checked. */
export function Choices<Value extends string>({
  legend,
  options,
  chosen,
  onChange,
}: ChoicesProps<Value>): ReactElement {
  return (
    <fieldset className="choices">
      <legend>{legend}</legend>
      {options.map(({ value, hint }) => (
        <label key={value} className="check">
          <input
            type="checkbox"
            checked={chosen.includes(value)}
            onChange={({ target }) =>
              onChange(target.checked ? [...chosen, value] : chosen.filter((one) => one !== value))
            }
          />
          <span>
            {value} {hint && <span className="muted small block">{hint}</span>}
          </span>
        </label>
      ))}
    </fieldset>
  );
}

/** Returns the text of a form's field by name. */
export type FormValues = (name: string) => string;

export function onSubmit(handle: (values: FormValues) => unknown): (event: FormEvent<HTMLFormElement>) => void {
  return (event) => {
    event.preventDefault();
    const data = new FormData(event.currentTarget);
    handle((name) => `${data.get(name) ?? ""}`);
  };
}

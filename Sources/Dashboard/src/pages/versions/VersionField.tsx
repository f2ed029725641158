import { type ReactElement, useId } from "react";
import { Field } from "../../components/Form";

interface Props {
  /** The versions that have workers. Any other can be typed. */
  suggestions: string[];
  onChange?: (version: string) => void;
}

/** The form's field `version`, which starts with the first suggestion. */
export function VersionField({ suggestions, onChange }: Props): ReactElement {
  const id = useId();
  return (
    <>
      <Field label="Version" hint={suggestions.length > 0 ? `With workers: ${suggestions.join(", ")}` : undefined}>
        <input
          name="version"
          required
          maxLength={128}
          autoComplete="off"
          list={id}
          defaultValue={suggestions[0]}
          onChange={({ target }) => onChange?.(target.value)}
        />
      </Field>
      <datalist id={id}>
        {suggestions.map((version) => (
          <option key={version} value={version} />
        ))}
      </datalist>
    </>
  );
}

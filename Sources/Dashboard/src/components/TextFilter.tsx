import { type ReactElement, useEffect, useState } from "react";
import { navigate, taskPath, useLocation, withQuery } from "../router";
import { Field, onSubmit } from "./Form";

/** Writes its text to the URL when the user pauses or presses Enter. A task ID in the search opens that task. */
export function TextFilter({
  name,
  label,
  placeholder,
}: {
  name: string;
  label: string;
  placeholder?: string;
}): ReactElement {
  const applied = useLocation().query.get(name) ?? "";
  const [draft, setDraft] = useState<string>();
  useEffect(() => {
    if (draft === undefined) return;
    const timer = setTimeout(() => applyFilter(name, draft), 300);
    return () => clearTimeout(timer);
  }, [name, draft]);
  useEffect(() => {
    const discard = (): void => setDraft(undefined);
    addEventListener("popstate", discard);
    return () => removeEventListener("popstate", discard);
  }, []);
  function finish(): void {
    if (draft !== undefined) applyFilter(name, draft);
    setDraft(undefined);
  }
  return (
    <form onSubmit={onSubmit(finish)}>
      <Field label={label}>
        <input
          type="search"
          placeholder={placeholder}
          value={draft ?? applied}
          onChange={({ target }) => setDraft(target.value)}
          onBlur={finish}
        />
      </Field>
    </form>
  );
}

function applyFilter(name: string, text: string): void {
  const value = text.trim();
  if (name === "q" && /^task_[0-9a-z]{26}$/.test(value)) navigate(taskPath(value));
  else navigate(withQuery({ [name]: value, cursor: "" }), { replace: true });
}

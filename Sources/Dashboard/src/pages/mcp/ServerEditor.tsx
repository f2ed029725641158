import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import { ApiError } from "../../api/http";
import { DialogButton } from "../../components/Dialog";
import { Field, type FormValues } from "../../components/Form";
import { navigate } from "../../router";
import { type Server, serverPath } from "./shared";

/** Undefined if no header has a value. */
function readHeaders(values: FormValues): Record<string, string> | undefined {
  const headers: Array<[string, string]> = [];
  for (let row = 0; row < Number(values("header rows")); row++) {
    const [name, value] = [values(`header ${row}`).trim(), values(`value ${row}`).trim()];
    if (value && !name) throw new ApiError(400, "invalid", `Header ${row + 1} has a value but no name`);
    if (value) headers.push([name, value]);
  }
  return headers.length ? Object.fromEntries(headers) : undefined;
}

/** Registers a server, or edits this one. */
export function ServerEditor({ server }: { server?: Server }): ReactElement {
  async function save(values: FormValues): Promise<string> {
    const url = values("url").trim();
    const common = { headers: readHeaders(values), timeout_seconds: Number(values("timeout")) || undefined };
    if (server) {
      const headers = common.headers ?? (values("removes headers") ? {} : undefined);
      await api("PATCH /api/v1/mcp/servers/{server_name}", {
        path: { server_name: server.name },
        body: { ...common, headers, url: url || undefined },
      });
      return `Saved ${server.name}.`;
    }
    const { name } = await api("POST /api/v1/mcp/servers", { body: { ...common, name: values("name").trim(), url } });
    navigate(serverPath(name));
    return `Registered ${name}.`;
  }
  return (
    <DialogButton
      className={server ? undefined : "primary"}
      label={server ? "Edit" : "Register a server"}
      title={server ? `Edit ${server.name}` : "Register an MCP server"}
      confirmLabel={server ? "Save" : "Register"}
      onConfirm={save}
    >
      {!server && (
        <Field label="Name" hint="Lowercase letters, digits, hyphens and underscores. Agents name a tool NAME/TOOL.">
          <input name="name" required autoCapitalize="none" spellCheck={false} />
        </Field>
      )}
      {server?.transport !== "stdio" && (
        <>
          {/* The API hides a URL's query, so sending the shown URL back would remove it. */}
          <Field
            label="URL"
            hint={
              server ? "Empty: unchanged." : "Its Streamable HTTP endpoint. The tools that it lists now are accepted."
            }
          >
            <input name="url" type="url" required={!server} placeholder={server?.url ?? undefined} autoComplete="off" />
          </Field>
          <Headers stored={server?.headers ?? []} />
        </>
      )}
      <Field label="Timeout of a tool call in seconds">
        <input name="timeout" type="number" min={1} max={3600} defaultValue={server?.timeout_seconds ?? 60} />
      </Field>
    </DialogButton>
  );
}

function Headers({ stored }: { stored: string[] }): ReactElement {
  const [names, setNames] = useState(stored.length ? stored : ["Authorization"]);
  return (
    <>
      <div>
        <h3>Secret headers</h3>
        <p className="muted small">
          Optional. They are stored encrypted and never shown again.
          {stored.length > 0 && " Leave all values empty to keep them; any value replaces all of them."}
        </p>
      </div>
      <input type="hidden" name="header rows" value={names.length} />
      {[...names.entries()].map(([row, name]) => (
        <div key={row} className="fields">
          <Field label={`Header ${row + 1}`}>
            <input name={`header ${row}`} defaultValue={name} autoComplete="off" spellCheck={false} />
          </Field>
          <Field label={`Value ${row + 1}`}>
            <input
              name={`value ${row}`}
              type="password"
              autoComplete="new-password"
              placeholder={name === "Authorization" ? "Bearer …" : undefined}
            />
          </Field>
        </div>
      ))}
      <div className="row">
        <button type="button" className="small" onClick={() => setNames([...names, ""])}>
          Add a header
        </button>
        {stored.length > 0 && (
          <label className="check">
            <input type="checkbox" name="removes headers" /> Remove the stored headers
          </label>
        )}
      </div>
    </>
  );
}

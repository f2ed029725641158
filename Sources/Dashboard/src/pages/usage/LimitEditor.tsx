import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { DialogButton } from "../../components/Dialog";
import { Field, type FormValues } from "../../components/Form";

type Limits = Schemas["UsageLimits"];

const AMOUNTS = [
  { name: "daily_usd", label: "Daily budget (USD)", min: 0, step: "any" },
  { name: "monthly_usd", label: "Monthly budget (USD)", min: 0, step: "any" },
  { name: "tokens_per_minute", label: "Tokens per minute", min: 1, step: "1" },
] as const;

/** Contains only what the user has edited, so that adding limits to a key keeps those that it has. */
function changes(values: FormValues, old?: Limits): Schemas["UsageLimitsChange"] {
  const body: Schemas["UsageLimitsChange"] = {};
  for (const { name } of AMOUNTS) {
    const amount = values(name) === "" ? null : Number(values(name));
    if (amount !== (old?.[name] ?? null)) body[name] = amount;
  }
  const models = values("models").match(/[^\s,]+/g);
  if (`${models ?? ""}` !== `${old?.models ?? ""}`) body.models = models;
  const requiresPrices = values("require_prices") !== "";
  if (requiresPrices !== (old?.require_prices ?? false)) body.require_prices = requiresPrices;
  return body;
}

/** Edits the limits of a key or team. Without `limits`, it asks for whom to set them. */
export function LimitEditor({ limits }: { limits?: Limits }): ReactElement {
  const holder = limits?.team ?? limits?.key ?? undefined;
  async function save(values: FormValues): Promise<string> {
    const body = changes(values, limits);
    const name = holder ?? values("holder").trim();
    const isTeam = limits ? limits.team !== null : values("kind") === "team";
    if (isTeam) await api("PATCH /api/v1/usage/limits/teams/{team}", { path: { team: name }, body });
    else await api("PATCH /api/v1/usage/limits/keys/{key_id}", { path: { key_id: name }, body });
    return `Saved the limits of ${name}.`;
  }
  return (
    <DialogButton
      className="small"
      label={holder ? "Edit" : "Add limits"}
      subject={holder}
      title={holder ? `Limits of ${holder}` : "Add limits"}
      confirmLabel="Save"
      onConfirm={save}
    >
      {!holder && (
        <>
          <Field label="Applies to">
            <select name="kind">
              <option value="team">A team</option>
              <option value="key">An API key</option>
            </select>
          </Field>
          <Field label="Team name or key ID">
            <input name="holder" required />
          </Field>
        </>
      )}
      {AMOUNTS.map(({ name, label, min, step }) => (
        <Field key={name} label={label}>
          <input
            name={name}
            type="number"
            min={min}
            step={step}
            placeholder="No limit"
            defaultValue={limits?.[name] ?? ""}
          />
        </Field>
      ))}
      <Field label="Allowed models" hint="Separated by commas. A final * matches any rest.">
        <input
          name="models"
          placeholder={limits?.models?.length === 0 ? "No model" : "All models"}
          defaultValue={limits?.models?.join(", ")}
        />
      </Field>
      <label className="check">
        <input name="require_prices" type="checkbox" defaultChecked={limits?.require_prices} />
        <span>Refuse models without a price</span>
      </label>
    </DialogButton>
  );
}

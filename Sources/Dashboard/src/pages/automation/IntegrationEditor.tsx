import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { Schemas } from "../../api/schema";
import { DialogButton } from "../../components/Dialog";
import { Field, type FormValues } from "../../components/Form";
import { navigate } from "../../router";
import { PlatformFields, readFields } from "./PlatformFields";
import type { Integration } from "./shared";

export function IntegrationEditor({
  platforms,
  integration,
}: {
  platforms: Schemas["Platform"][];
  integration?: Integration;
}): ReactElement | null {
  const [chosen, choose] = useState(integration?.platform);
  const platform = platforms.find((one) => one.platform === chosen) ?? platforms[0];
  if (!platform) return null;
  const save = async (values: FormValues, idempotencyKey: string): Promise<string> => {
    const given = Object.entries(readFields(values, platform.credentials, "credentials")).filter(([, value]) => value);
    const body = {
      name: values("name").trim(),
      config: readFields(values, platform.config, "config"),
      credentials: given.length ? Object.fromEntries(given) : undefined,
    };
    if (integration) {
      const path = { integration_id: integration.integration_id };
      await api("PATCH /api/v1/integrations/{integration_id}", { path, body });
      return "Saved the integration.";
    }
    const created = await api("POST /api/v1/integrations", {
      body: { ...body, platform: platform.platform as Schemas["NewIntegration"]["platform"] },
      idempotencyKey,
    });
    navigate(`/integrations/${created.integration_id}`);
    return "Created the integration.";
  };
  return (
    <DialogButton
      className={integration ? undefined : "primary"}
      label={integration ? "Edit" : "New integration"}
      title={integration ? `Edit ${integration.name}` : "New integration"}
      confirmLabel="Save"
      onConfirm={save}
    >
      <Field label="Name">
        <input name="name" required defaultValue={integration?.name} />
      </Field>
      {!integration && (
        <Field label="Platform">
          <select value={platform.platform} onChange={({ target }) => choose(target.value)}>
            {platforms.map((one) => (
              <option key={one.platform} value={one.platform}>
                {one.title}
              </option>
            ))}
          </select>
        </Field>
      )}
      <div className="stack" key={platform.platform}>
        <h3>Credentials</h3>
        <p className="muted small">
          They cannot be read back.
          {integration && " An empty field keeps its value, unless you change an address."}
        </p>
        <PlatformFields fields={platform.credentials} group="credentials" />
        <h3>Settings</h3>
        <PlatformFields fields={platform.config} group="config" values={integration?.config} />
      </div>
    </DialogButton>
  );
}

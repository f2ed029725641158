import type { Json } from "./json.ts";

/** A conversation's state without the key in which the Python package describes a framework's workspaces. */
export function agentsPart(stored: Json): Json {
  if (stored?.$workspaces === undefined) return stored ?? {};
  const { $workspaces: _, ...state } = stored;
  return state;
}

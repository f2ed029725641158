import { createRequire } from "node:module";

/** Loads one of Node's modules. webpack replaces `createRequire`, which only Node before 20.16 needs. */
export function loadBuiltin<Module>(name: string): Module {
  const { getBuiltinModule } = process as { getBuiltinModule?: (name: string) => Module };
  return getBuiltinModule ? getBuiltinModule(name) : createRequire(process.execPath)(name);
}

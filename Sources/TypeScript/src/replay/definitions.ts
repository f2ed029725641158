/**
 * Decides which of the program's source code may influence an effect.
 *
 * Everything counts, except the code that registers agents and the definitions whose names nothing else that counts
 * uses. Names are compared without their scopes. That includes too much rather than too little, which only makes a run
 * `hidden`.
 */

import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { digest } from "../values/text.ts";
import { type Line, linesOf, statementAt, statementsIn } from "./statements.ts";

interface Unit {
  text: string;
  /** The names that the text may refer to. */
  uses: string[];
  isTopLevel: boolean;
}

/** A file with a longer line is minified, and counts as a whole. */
const LONGEST_LINE = 2_000;
const DEFAULT = "export default";
const NAME = /[\p{ID_Start}$_][\p{ID_Continue}$]*/gu;
const DECLARATION =
  /^\s*(?:(?:export|default|async|abstract|declare)\s+)*(?:const|let|var|function|class|enum|type|interface)\b[\s*]*([^\s=(<:;{[]+|[{[][^=]*)/;
const FUNCTION_OR_CLASS = /^[^=(]*\b(function|class)\b|^[^(]*=\s*(async\b|function\b|(\([^()]*\)|[\w$]+)[^=()]*=>)/;
const FURTHER_VARIABLE = /,\s*([\w$]+)\s*=[^=>]/g;
const METHOD = /^\s+(?:(?:public|private|protected|static|async|get|override)\s+)*#?([\w$]+)\s*(?:<.*>)?\(.*\{/gm;
const NO_METHODS = ["constructor", "if", "for", "while", "switch", "catch", "function"];
const ASSIGNED = /(?:^|[;{])\s*(?!this\b)([\w$]+)(?:\.[\w$]+|\[[^\]]*])*\s*(?:[-+*|&?]{1,2})?=[^=>]/gm;
const CALLED = /([\w$]+)\s*\(/g;
const IMPORT = /^(?:import|export)\b([^"'=(]*)\bfrom\s*["']([^"']+)|^export\s*({[^}]*})/;
const LOADED_MODULE = /\b(?:from|import|require\(|import\()\s*["']([^"']+)/g;
const REGISTRATION = /\bnew\s+(\w+\.)?Worker\(|\.agent(<.*>)?\(/;
/** A call that builds the agent, perhaps from objects that its effects use. */
const AGENT_FACTORY = /\.agent(?:<.*>)?\([^,]*,\s*(?!async\b|function\b)((?:new\s+)?[\w$.]+\(.*)/s;
/** What an agent gets from its context is a value of the task, and belongs in the checkpoint's `input`. */
const TASK_VALUE = /^[^(]*=\s*await\b.*\bctx\b/;

export class Definitions {
  readonly #byName = new Map<string, Unit[]>();
  /** What runs when the program starts, and may set up anything. */
  readonly #setup: Unit[] = [];
  /** The program's functions, classes and methods. */
  readonly #own = new Set<string>();
  readonly #digests = new Map<string, string>();

  /** @param loaded The program's own source files. Those that they import later are added. */
  constructor(loaded: readonly string[]) {
    const paths = new Set(loaded.filter(isFile));
    const statements: [text: string, path: string][] = [];
    for (const path of paths) {
      const source = readFileSync(path, "utf8");
      for (const imported of importedFiles(source, path)) paths.add(imported);
      const lines = linesOf(source);
      if (path.endsWith(".json") || lines.some(({ text }) => text.length > LONGEST_LINE)) {
        this.#setup.push(unitOf(lines.map(({ text }) => text).join("\n"), path));
        continue;
      }
      this.#addInnerDeclarations(lines, path);
      for (const text of statementsIn(withoutAgents(lines))) statements.push([text, path]);
    }
    for (const [text] of statements) {
      if (FUNCTION_OR_CLASS.test(text)) for (const name of declaredBy(text)) this.#own.add(name);
    }
    for (const [text, path] of statements) this.#addStatement(text, path);
  }

  /** Covers a function's text, the program's setup, what these lead to, and the versions of the imported packages. */
  digestOf(functionText: string): string {
    const known = this.#digests.get(functionText);
    if (known) return known;
    const text = linesOf(functionText)
      .map((line) => line.text.trim())
      .join("\n");
    const reached = new Set([{ ...unitOf(text, process.argv[1] ?? "."), isTopLevel: false }, ...this.#setup]);
    for (const user of reached) {
      for (const unit of user.uses.flatMap((name) => this.#byName.get(name) ?? [])) {
        // Code at the top level cannot see the variables of a function.
        if (unit.isTopLevel || !user.isTopLevel) reached.add(unit);
      }
    }
    const result = digest([...new Set([...reached].map((unit) => unit.text))].sort().join("\n"));
    this.#digests.set(functionText, result);
    return result;
  }

  /** An effect's closure may have them. */
  #addInnerDeclarations(lines: Line[], path: string): void {
    for (const [start, { text, depth }] of lines.entries()) {
      if (depth === 0 || !DECLARATION.test(text) || TASK_VALUE.test(text) || REGISTRATION.test(text)) continue;
      const statement = statementAt(lines, start).map((line) => line.text.trim());
      this.#add(declaredBy(text), { ...unitOf(statement.join("\n"), path), isTopLevel: false });
    }
  }

  #addStatement(text: string, path: string): void {
    const imported = IMPORT.exec(text);
    if (imported) {
      this.#addImport(imported[1] ?? imported[3] ?? "", imported[2] ?? ".", path);
    } else if (FUNCTION_OR_CLASS.test(text) && declaredBy(text).length > 0) {
      this.#add([...declaredBy(text), ...capturesOf(ASSIGNED, text)], unitOf(text, path));
    } else if (DECLARATION.test(text) && !capturesOf(CALLED, text).some((name) => this.#own.has(name))) {
      this.#add(declaredBy(text), unitOf(text, path));
    } else {
      this.#setup.push(unitOf(text, path));
    }
  }

  /** Each name is a unit, so that a longer list changes no digest. */
  #addImport(clause: string, specifier: string, path: string): void {
    const origin = `${specifier} ${versionOf(specifier, path)}`;
    const [outside = "", listed = ""] = clause.split("{");
    for (const name of namesIn(outside)) {
      const uses = specifier.startsWith(".") ? [DEFAULT] : [];
      if (name !== "as" && name !== "type") this.#add([name], { text: origin, uses, isTopLevel: true });
    }
    for (const names of listed.split(",").map(namesIn)) {
      const uses = names.map((name) => (name === "default" ? DEFAULT : name));
      this.#add(uses.slice(-1), { text: `${names.join(" ")} ${origin}`, uses, isTopLevel: true });
    }
  }

  #add(names: readonly string[], unit: Unit): void {
    for (const name of names) {
      const known = this.#byName.get(name);
      if (known) known.push(unit);
      else this.#byName.set(name, [unit]);
    }
  }
}

function unitOf(text: string, path: string): Unit {
  const modules = capturesOf(LOADED_MODULE, text);
  const uses = [...namesIn(text), ...(modules.some((each) => each.startsWith(".")) ? [DEFAULT] : [])];
  return { text: text + modules.map((each) => versionOf(each, path)).join(), uses, isTopLevel: true };
}

/** Includes the methods of a class, because an effect can call one without naming the class. */
function declaredBy(text: string): string[] {
  const names = namesIn(DECLARATION.exec(text)?.[1] ?? "");
  if (/^\s*(export\s+)?(const|let|var)\b/.test(text)) names.push(...capturesOf(FURTHER_VARIABLE, text));
  if (/^[^=(]*\bclass\b/.test(text))
    names.push(...capturesOf(METHOD, text).filter((each) => !NO_METHODS.includes(each)));
  return text.startsWith(DEFAULT) ? [...names, DEFAULT] : names;
}

/** Removes what a backtest runs or may rightly change: the agents and the worker's options. */
function withoutAgents(lines: Line[]): Line[] {
  const kept: Line[] = [];
  for (let start = 0, line = lines[0]; line; line = lines[start]) {
    const statement = REGISTRATION.test(line.text) ? statementAt(lines, start) : [];
    const factory = AGENT_FACTORY.exec(statement.map(({ text }) => text).join("\n"))?.[1];
    if (factory) kept.push({ text: factory, depth: line.depth });
    if (statement.length === 0) kept.push(line);
    start += statement.length || 1;
  }
  return kept;
}

function importedFiles(source: string, importer: string): string[] {
  const relative = capturesOf(LOADED_MODULE, source).filter((specifier) => specifier.startsWith("."));
  return relative.flatMap((specifier) => {
    const path = resolve(dirname(importer), specifier);
    const stem = path.replace(/\.js$/, "");
    return [path, `${stem}.ts`, `${stem}.js`, `${stem}/index.ts`, `${stem}/index.js`].find(isFile) ?? [];
  });
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

/** Empty for the program's own modules, Node's, and this package, whose upgrade changes no effect. */
function versionOf(specifier: string, importer: string): string {
  const name = /^(@[^/]+\/)?[\w-][^/:]*(?=\/|$)/.exec(specifier)?.[0];
  if (!name || name === "amas") return "";
  for (let directory = dirname(importer); ; directory = dirname(directory)) {
    const manifest = join(directory, "node_modules", name, "package.json");
    if (existsSync(manifest)) return /"version"\s*:\s*"([^"]*)/.exec(readFileSync(manifest, "utf8"))?.[1] ?? "";
    if (directory === dirname(directory)) return "";
  }
}

function namesIn(text: string): string[] {
  return [...new Set(text.match(NAME))];
}

function capturesOf(pattern: RegExp, text: string): string[] {
  return [...text.matchAll(pattern)].map((match) => match[1] ?? "");
}

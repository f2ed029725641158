/**
 * Finds the source code that an effect may use, so that a backtest notices a change outside the effect's own text.
 *
 * Statements are found by their indentation, and names are compared without their scopes. That includes too much
 * rather than too little, which can only make a run `hidden`.
 */

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { digest } from "../values/text.ts";

interface Definition {
  text: string;
  /** The names that the text may refer to. */
  uses: string[];
  isTopLevel: boolean;
}

/** A file with a longer line is minified, and counts as one definition. */
const LONGEST_LINE = 2_000;
const NAME = /[\p{ID_Start}$_][\p{ID_Continue}$]*/gu;
const COMMENT_LINE = /^\s*(\/\/|\/\*(?!.*\*\/\s*\S)|\*(\s|\/|$)|$)/;
const CONTINUATION = /^\s*[)\]}{.,:?+|&]/;
const DECLARATION =
  /^\s*(?:(?:export|default|async|abstract)\s+)*(?:const|let|var|function|class|enum)\b[\s*]*([^\s=(<:;{[]+|[{[][^=]*)/;
const FURTHER_VARIABLE = /,\s*([\w$]+)\s*=[^=>]/g;
const IMPORT = /^(?:import|export)\b([^"'=(]*)\bfrom\s*["']([^"']+)|^export\s*({[^}]*})/;
const DEFAULT_EXPORT = /^(export\s+default|module\.exports\s*=)/;
/** The object that a statement such as `mailer.sender = "…"` or `mailer.use(…)` changes, or a CommonJS export. */
const SUBJECT = /^(?:await\s+)?(?:(?:module\.)?exports\.)?([\w$]+)\s*[.[=]/;
/** What an agent awaits is a value of the task, and belongs in the checkpoint's `input`. */
const AWAITED_VALUE = /^[^(]*=\s*await\b/;
const LOADED_MODULE = /\b(?:require|import)\(\s*["']([^"']+)/g;

export class Definitions {
  readonly #byName = new Map<string, Definition[]>();
  readonly #digests = new Map<string, string>();

  /** @param paths The program's own source files. */
  constructor(paths: readonly string[]) {
    for (const path of paths) if (existsSync(path)) this.#read(path);
  }

  /** Covers a function's text, the definitions that it leads to, and the versions of the packages that these import. */
  digestOf(functionText: string): string {
    const known = this.#digests.get(functionText);
    if (known) return known;
    const reached = new Set<Definition>([{ text: functionText, uses: namesIn(functionText), isTopLevel: false }]);
    for (const user of reached) {
      for (const definition of user.uses.flatMap((name) => this.#byName.get(name) ?? [])) {
        // Code at the top level cannot see the variables of a function.
        if (definition.isTopLevel || !user.isTopLevel) reached.add(definition);
      }
    }
    const result = digest([...new Set([...reached].map(({ text }) => text))].sort().join("\n"));
    this.#digests.set(functionText, result);
    return result;
  }

  #read(path: string): void {
    const lines = readFileSync(path, "utf8")
      .split(/\r?\n/)
      .filter((line) => !line.startsWith("//# "));
    if (lines.some((line) => line.length > LONGEST_LINE)) {
      const text = lines.join("\n");
      this.#add(namesIn(text), { text: digest(text), uses: namesIn(text), isTopLevel: true });
      return;
    }
    for (const text of statementsIn(lines)) {
      const imported = IMPORT.exec(text);
      if (imported) this.#addImport(imported[1] ?? imported[3] ?? "", imported[2] ?? ".", path);
      else this.#addStatement(text, path);
    }
  }

  /** Each name is a definition of its own, so that a longer list of imports changes no digest. */
  #addImport(clause: string, specifier: string, path: string): void {
    const origin = `${specifier} ${versionOf(specifier, path)}`;
    const [outside = "", listed = ""] = clause.split("{");
    for (const name of namesIn(outside)) {
      const uses = specifier.startsWith(".") ? ["export default"] : [];
      if (name !== "as" && name !== "type") this.#add([name], { text: origin, uses, isTopLevel: true });
    }
    for (const names of listed.split(",").map(namesIn)) {
      const uses = names.map((name) => (name === "default" ? "export default" : name));
      this.#add(uses.slice(-1), { text: `${names.join(" ")} ${origin}`, uses, isTopLevel: true });
    }
  }

  #addStatement(text: string, path: string): void {
    const isTopLevel = !/^\s/.test(text);
    if (!isTopLevel && AWAITED_VALUE.test(text)) return;
    const names = namesIn(DECLARATION.exec(text)?.[1] ?? SUBJECT.exec(text)?.[1] ?? "");
    if (/^\s*(export\s+)?(const|let|var)\b/.test(text)) names.push(...capturesOf(FURTHER_VARIABLE, text));
    if (DEFAULT_EXPORT.test(text)) names.push("export default");
    const modules = capturesOf(LOADED_MODULE, text);
    const uses = [...namesIn(text), ...(modules.some((each) => each.startsWith(".")) ? ["export default"] : [])];
    this.#add(names, { text: text + modules.map((each) => versionOf(each, path)).join(), uses, isTopLevel });
  }

  #add(names: readonly string[], definition: Definition): void {
    for (const name of names) {
      const known = this.#byName.get(name);
      if (known) known.push(definition);
      else this.#byName.set(name, [definition]);
    }
  }
}

/** The statements at the top level, and the declarations inside them. */
function* statementsIn(allLines: readonly string[]): Generator<string> {
  let isInTemplate = false;
  const lines = allLines.flatMap((text) => {
    if (!isInTemplate && COMMENT_LINE.test(text)) return [];
    const depth = isInTemplate ? Number.POSITIVE_INFINITY : text.search(/\S/);
    if (hasOpenTemplate(text, isInTemplate) !== isInTemplate) isInTemplate = !isInTemplate;
    return [{ text, depth }];
  });
  for (const [start, { text, depth }] of lines.entries()) {
    if (depth === 0 ? CONTINUATION.test(text) : !DECLARATION.test(text)) continue;
    const statement = [text];
    for (let next = lines[start + 1]; next; next = lines[start + statement.length]) {
      if (next.depth < depth || (next.depth === depth && !CONTINUATION.test(next.text))) break;
      statement.push(next.text);
    }
    yield statement.join("\n");
  }
}

/** Whether a line ends inside a template literal. */
function hasOpenTemplate(line: string, beginsInside: boolean): boolean {
  const tokens = beginsInside ? `\`${line}` : line;
  const closed = /\\.|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/.*|`(?:\\.|[^`\\])*`|(`)/g;
  return [...tokens.matchAll(closed)].some((match) => match[1]);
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

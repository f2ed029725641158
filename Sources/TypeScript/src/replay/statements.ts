/** Splits source code into statements by its indentation, so that the package needs no parser. */

export interface Line {
  /** Without comments. */
  text: string;
  /** The width of its indentation. A line that begins inside a template literal belongs to the one before it. */
  depth: number;
}

const STRING_OR_COMMENT =
  /\\.|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\[\s\S]|[^`\\])*`|\/\/.*|^\s*\/\*[\s\S]*?\*\//gm;
const CONTINUATION = /^\s*[)\]}{.,:?+*|&]/;
/** Stands for a line break inside a template literal. */
const INNER_BREAK = "\0";

export function linesOf(source: string): Line[] {
  const code = source.replaceAll("\r\n", "\n").replace(STRING_OR_COMMENT, (token) => {
    return token.trimStart().startsWith("/") ? "" : token.replaceAll("\n", INNER_BREAK);
  });
  return code
    .split("\n")
    .filter((text) => text.trim())
    .map((text) => ({ text: text.trimEnd().replaceAll(INNER_BREAK, "\n"), depth: text.search(/\S/) }));
}

/** The lines of the statement that begins at this one. */
export function statementAt(lines: readonly Line[], start: number): Line[] {
  const depth = lines[start]?.depth ?? 0;
  let end = start + 1;
  for (let next = lines[end]; next; next = lines[++end]) {
    if (next.depth < depth || (next.depth === depth && !CONTINUATION.test(next.text))) break;
  }
  return lines.slice(start, end);
}

/** The statements at the top level. */
export function* statementsIn(lines: readonly Line[]): Generator<string> {
  for (let start = 0; start < lines.length; ) {
    const statement = statementAt(lines, start);
    yield statement.map(({ text }) => text).join("\n");
    start += statement.length;
  }
}

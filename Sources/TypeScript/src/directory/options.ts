/** The option `directory` of an agent. */

/** What `ctx.directory` stores. Pass it as an agent's `directory`, in place of true. */
export interface DirectoryOptions {
  /**
   * Paths that are neither stored nor restored. A pattern without `/` matches a name at any depth, and one with `/` the
   * path from the top. `*` and `?` do not match `/`.
   */
  exclude?: readonly string[];
  /** The limit on the size of all stored files, in MiB; 2,048 by default. */
  maxMegabytes?: number;
  /** The limit on the number of stored files, directories and links; 200,000 by default. */
  maxFiles?: number;
}

export interface DirectorySettings {
  /** Matches an excluded path relative to `ctx.directory`, and everything below it. */
  excluded: RegExp | undefined;
  maxMegabytes: number;
  maxFiles: number;
}

/** These have a meaning in .gitignore or in a shell. Here they would leave the paths stored that the user has excluded. */
const UNSUPPORTED = /\*\*|^!|(^|\/)\.\.?(\/|$)/;

/** Returns nothing for an agent without a directory. */
export function directorySettings(given: boolean | DirectoryOptions | undefined): DirectorySettings | undefined {
  if (given === undefined || given === false) return undefined;
  if (given !== true && given?.constructor !== Object) {
    throw new TypeError("the option directory must be true, or an object with exclude, maxMegabytes or maxFiles");
  }
  const { exclude = [], maxMegabytes = 2_048, maxFiles = 200_000, ...others } = given === true ? {} : given;
  const [unknown] = Object.keys(others);
  if (unknown) throw new TypeError(`directory has no option ${unknown}; it takes exclude, maxMegabytes, maxFiles`);
  if (!Array.isArray(exclude) || exclude.some((pattern) => typeof pattern !== "string" || /^\/*$/.test(pattern))) {
    throw new TypeError('directory.exclude must be an array of patterns, such as ["node_modules"]');
  }
  const unsupported = exclude.find((pattern) => UNSUPPORTED.test(pattern));
  if (unsupported) {
    throw new TypeError(
      `directory.exclude has "${unsupported}", but "**", a leading "!" and the names "." and ".." are not supported; ` +
        'write ".env" for a name at any depth, or "/.env" for a path from the top',
    );
  }
  for (const [name, value] of Object.entries({ maxMegabytes, maxFiles })) {
    if (!(typeof value === "number" && value > 0)) throw new RangeError(`directory.${name} must be a number above 0`);
  }
  const excluded = exclude.length > 0 ? new RegExp(`(${exclude.map(expressionOf).join("|")})(/|$)`, "u") : undefined;
  return { excluded, maxMegabytes, maxFiles };
}

function expressionOf(given: string): string {
  const pattern = given.replace(/\/+$/, "");
  const escaped = pattern.replace(/^\/+/, "").replace(/[$()+.[\\\]^{|}]/g, "\\$&");
  return (pattern.includes("/") ? "^" : "(^|/)") + escaped.replace(/\*+/g, "[^/]*").replaceAll("?", "[^/]");
}

/**
 * The content of a directory as a value. A path starts with `files/` or `home/`. It is Latin-1 text with one character
 * for each byte, because a name need not be UTF-8.
 */

import type { DirectorySettings } from "./options.ts";

export const FILES = "files";
export const ROOTS = [FILES, "home"];

/** A regular file, a directory or a symbolic link. */
export interface Item {
  readonly kind: "file" | "directory" | "link";
  readonly mode: number;
  readonly microseconds: number;
  readonly size: number;
  /** The target of a link, or the digest of a file. A file that no pack has yet lacks it. */
  readonly content?: string;
}

export type Tree = ReadonlyMap<string, Item>;

/** What has happened to each path. A missing item means that the path does not exist. */
export type Changes = ReadonlyMap<string, { before?: Item; after?: Item }>;

export const NO_CHANGES: Changes = new Map();

export function isSame(first: Item | undefined, second: Item | undefined): boolean {
  if (first === second) return true;
  if (!first || !second || first.kind !== second.kind) return false;
  // Linux has no mode for links, and the time of a directory changes with every temporary file.
  if (first.kind !== "link" && first.mode !== second.mode) return false;
  if (first.kind === "directory") return true;
  return first.microseconds === second.microseconds && first.content !== undefined && first.content === second.content;
}

export function changesBetween(first: Tree, second: Tree): Changes {
  const changes = new Map<string, { before?: Item; after?: Item }>();
  for (const [path, before] of first) if (!second.has(path)) changes.set(path, { before });
  for (const [path, after] of second) {
    const before = first.get(path);
    if (!isSame(before, after)) changes.set(path, { before, after });
  }
  return changes;
}

/** Applies changes that have led to `origin`, which supplies the parents that the tree lacks. */
export function withChanges(tree: Tree, changes: Changes, origin: Tree = tree): Tree {
  if (changes.size === 0) return tree;
  const result = new Map(tree);
  for (const [path, { after }] of changes) {
    if (!after) {
      result.delete(path);
      continue;
    }
    result.set(path, after);
    for (let parent = parentOf(path); !isDirectory(result, parent); parent = parentOf(parent)) {
      const directory = origin.get(parent);
      if (directory?.kind !== "directory") break;
      result.set(parent, directory);
    }
  }
  for (const path of [...result.keys()].sort()) if (!isDirectory(result, parentOf(path))) result.delete(path);
  return result;
}

/** Returns a path at which the changes would overwrite a third version, or at which a file would lose its parent. */
export function conflictIn(tree: Tree, changes: Changes): string | undefined {
  for (const [path, { before, after }] of changes) {
    if (!isSame(tree.get(path), before) && !isSame(tree.get(path), after)) return path;
  }
  const result = withChanges(tree, changes);
  const wanted = [...tree.keys(), ...changes.keys()].filter((path) => !changes.has(path) || changes.get(path)?.after);
  return wanted.find((path) => !result.has(path));
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

export function isDirectory(tree: Tree, path: string): boolean {
  return ROOTS.includes(path) || tree.get(path)?.kind === "directory";
}

export function isUserPath(path: string): boolean {
  return path.startsWith(`${FILES}/`);
}

/** The path as a user knows it: relative to `ctx.directory`, and decoded as UTF-8. */
export function shownPath(path: string): string {
  return Buffer.from(isUserPath(path) ? path.slice(FILES.length + 1) : path, "latin1").toString();
}

export function isExcluded({ excluded }: DirectorySettings, path: string): boolean {
  return excluded !== undefined && isUserPath(path) && excluded.test(shownPath(path));
}

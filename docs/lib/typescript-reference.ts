/**
 * Prints the exports of the built package as JSON, in the form of `Entry` in package_reference.py.
 * usage: node typescript-reference.ts TSC PACKAGE
 */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type * as TS from "typescript";

interface Entry {
  name: string;
  signature: string;
  text: string;
  fields: [string, string][];
  members: Entry[];
}

const [tsc = "", directory = ""] = process.argv.slice(2);
const ts: typeof TS = createRequire(tsc)("../lib/typescript.js");
const manifest = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
const modules = Object.entries<{ types?: string }>(manifest.exports).flatMap(([path, { types }]) =>
  types ? [{ name: join(manifest.name, path), file: join(directory, types) }] : [],
);
// Declarations are printed as they are written, so the standard library need not be loaded.
const program = ts.createProgram(
  modules.map(({ file }) => file),
  { noLib: true, types: [], module: ts.ModuleKind.NodeNext },
);
const checker = program.getTypeChecker();
const printer = ts.createPrinter({ removeComments: true });

function print(node: TS.Node): string {
  const line = printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile());
  const text = line.replace(/^(export )?(declare )?|import\("[^"]*"\)\./g, "").replace(/;$/, "");
  if (text.length <= 80 || !ts.isFunctionLike(node)) return text;
  const parameters = node.parameters.map(print);
  const lines = parameters.map((each) => `    ${each.replaceAll("\n", "\n    ")},\n`).join("");
  return lines ? text.replace(`(${parameters.join(", ")})`, () => `(\n${lines})`) : text;
}

function markdown(comment: TS.JSDoc["comment"]): string {
  const text = ts.getTextOfJSDocComment(comment) ?? "";
  return text.replace(/\{@link\w* ([^\s|}]+)[ |]*([^}]*)\}/g, (_, name, label) => label.trim() || `\`${name}\``);
}

function documentation(declarations: readonly TS.Node[]): string {
  const comments = declarations.flatMap((each) => ts.getJSDocCommentsAndTags(each)).filter(ts.isJSDoc);
  const blocks = comments.flatMap((comment) => {
    const tags = [...(comment.tags ?? [])];
    const parameters = tags
      .filter(ts.isJSDocParameterTag)
      .map((tag) => `- \`${tag.name.getText()}\`: ${markdown(tag.comment).replace(/^- /, "").replace(/\s+/g, " ")}`);
    const others = tags
      .filter((tag) => !ts.isJSDocParameterTag(tag))
      .map((tag) => {
        const label = tag.tagName.text.replace(/^./, (letter) => letter.toUpperCase()).replace(/\B[A-Z]/g, " $&");
        const type = ts.isJSDocThrowsTag(tag) && tag.typeExpression ? `\`${tag.typeExpression.type.getText()}\` ` : "";
        const text = type + markdown(tag.comment);
        return `**${label}:**${text.startsWith("```") ? "\n\n" : " "}${text}`;
      });
    return [
      markdown(comment.comment),
      parameters.length ? `**Arguments:**\n\n${parameters.join("\n")}` : "",
      ...others,
    ];
  });
  return [...new Set(blocks)].filter(Boolean).join("\n\n");
}

function isPublic(declaration: TS.Declaration): boolean {
  const name = ts.getNameOfDeclaration(declaration);
  const hidden = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier;
  return !hidden && !(name && ts.isPrivateIdentifier(name));
}

function plainEntry(name: string, declarations: readonly TS.Declaration[]): Entry {
  const signature = declarations.map(print).join("\n");
  return { name, signature, text: documentation(declarations), fields: [], members: [] };
}

/** A class or an interface is listed with its inherited members. */
function entry(exported: TS.Symbol): Entry {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const declarations = symbol.declarations ?? [];
  if (declarations.length === 0) throw new Error(`the export ${exported.name} has no declaration`);
  const result = plainEntry(exported.name, declarations);
  if (!(symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface))) return result;

  result.signature = result.signature.replace(/ \{$[\s\S]*/m, "");
  const statics = checker.getTypeOfSymbol(symbol);
  const creators = statics.getConstructSignatures().flatMap(({ declaration }) => declaration ?? []);
  if (creators.some(isPublic)) result.members.push(plainEntry(`new ${exported.name}`, creators.filter(isPublic)));
  for (const member of [...checker.getDeclaredTypeOfSymbol(symbol).getProperties(), ...statics.getProperties()]) {
    const visible = member.declarations?.filter(isPublic) ?? [];
    if (visible.length === 0) continue;
    const each = plainEntry(`${exported.name}.${ts.getNameOfDeclaration(visible[0])?.getText()}`, visible);
    if (member.flags & ts.SymbolFlags.Property) result.fields.push([each.signature, each.text]);
    else result.members.push(each);
  }
  return result;
}

const entries = modules.map(({ name, file }): Entry => {
  const source = program.getSourceFile(file);
  const symbol = source && checker.getSymbolAtLocation(source);
  if (!symbol) throw new Error(`${file} is not a module`);
  return { name, signature: "", text: "", fields: [], members: checker.getExportsOfModule(symbol).map(entry) };
});
console.log(JSON.stringify(entries));

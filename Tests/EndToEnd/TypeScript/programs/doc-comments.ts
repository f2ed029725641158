/** Prints the number of public declarations, and each that lacks a doc comment or an argument in it. */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

const [compiler, directory] = process.argv.slice(2);
const ts = createRequire(compiler)("../lib/typescript.js");
const { exports } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
const entries = Object.values(exports).filter((entry) => entry.types);
const roots = entries.map((entry) => join(directory, entry.types));
const program = ts.createProgram(roots, { module: ts.ModuleKind.NodeNext, lib: ["lib.es5.d.ts"], types: [] });
const checker = program.getTypeChecker();
const seen = new Set();
const omissions = [];
const constructible = new Set();

const isOwn = (node) => node.getSourceFile().fileName.startsWith(directory);
const resolved = (symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);

function check(node, label) {
  const comment = node.jsDoc?.at(-1);
  // A member inherits the comment of the one that it implements.
  const symbol = node.name && checker.getSymbolAtLocation(node.name);
  const isInherited = !node.parameters && symbol?.getDocumentationComment(checker).length > 0;
  if (!comment?.comment && !isInherited) omissions.push(`${label} has no doc comment`);
  const tags = comment?.tags?.filter(ts.isJSDocParameterTag) ?? [];
  const parameters = ts.isIndexSignatureDeclaration(node) ? [] : (node.parameters ?? []);
  if (tags.length > parameters.length) omissions.push(`${label} lists an unknown argument`);
  for (const [index, { name }] of parameters.entries()) {
    // A destructured argument has no name.
    const isListed = tags[index]?.comment && (!ts.isIdentifier(name) || tags[index].name.text === name.text);
    if (!isListed) omissions.push(`${label} does not list its argument ${index + 1}`);
  }
  ts.forEachChild(node, (child) => visitTypes(child, node, label));
}

/** The members of an anonymous argument are named in the comment of the function. */
function visitTypes(node, owner, label) {
  if (ts.isClassElement(node) || (ts.isTypeElement(node) && !ts.isTypeLiteralNode(node.parent))) return;
  const reference = ts.isTypeReferenceNode(node) ? node.typeName : ts.isHeritageClause(node.parent) && node.expression;
  const symbol = reference && checker.getSymbolAtLocation(reference);
  if (symbol) visit(resolved(symbol), false);
  if (ts.isPropertySignature(node) && ts.findAncestor(node, ts.isParameter)) {
    const isNamed = owner.jsDoc?.at(-1).getText().includes(`\`${node.name.text}\``);
    if (!isNamed) omissions.push(`${label} does not list the option ${node.name.text}`);
  }
  ts.forEachChild(node, (child) => visitTypes(child, owner, label));
}

/** A type that is not exported needs no comment, but users see its members. */
function visit(symbol, isExported) {
  for (const node of symbol.declarations?.filter(isOwn) ?? []) {
    if (isExported && !node.jsDoc) omissions.push(`${symbol.name} has no doc comment`);
    if (seen.has(node) || ts.isTypeParameterDeclaration(node)) continue;
    seen.add(node);
    if (ts.isFunctionDeclaration(node)) check(node, symbol.name);
    else ts.forEachChild(node, (child) => visitTypes(child, node, symbol.name));
    for (const member of node.members?.filter((each) => isPublic(each, symbol)) ?? []) {
      seen.add(member);
      check(member, `${symbol.name}.${member.name?.text ?? "constructor"}`);
    }
  }
}

function isPublic(member, symbol) {
  if (ts.isConstructorDeclaration(member)) return constructible.has(symbol) && member.parameters.length > 0;
  if (ts.isSetAccessor(member) || (member.name && !ts.isIdentifier(member.name))) return false;
  const isError = checker.getDeclaredTypeOfSymbol(symbol).getProperty("stack");
  return !(isError && member.name?.text === "name");
}

const exported = [];
for (const [index, entry] of entries.entries()) {
  const values = await import(join(directory, entry.default));
  for (const symbol of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(roots[index])))) {
    exported.push(resolved(symbol));
    if (symbol.name in values) constructible.add(resolved(symbol));
  }
}
for (const symbol of exported) visit(symbol, true);
console.log(JSON.stringify({ declarations: seen.size, omissions }));

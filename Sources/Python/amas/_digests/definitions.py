"""Decides which of the program's source code may influence an effect.

Everything counts, except the code that registers agents and the definitions whose names nothing else that counts uses.
Names are compared without their scopes. That includes too much rather than too little, which only makes a run `hidden`.
"""

import ast
import contextlib
import functools
import hashlib
import importlib.metadata
import json
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_IMPORTS = (ast.Import, ast.ImportFrom)


class Unit(NamedTuple):
    """A statement at the top level of a module, or one name of an import."""

    text: str
    names: frozenset[str] = frozenset()
    modules: frozenset[str] = frozenset()


class Definitions:
    def __init__(self, trees: Iterable[ast.Module]) -> None:
        remover = _WithoutAgents()
        statements = [statement for tree in trees for statement in remover.visit(tree).body]
        nodes = [node for statement in statements for node in ast.walk(statement)]
        self._own: set[str] = {node.name for node in nodes if isinstance(node, (*_FUNCTIONS, ast.ClassDef))}
        self._modules: set[str] = {name for node in nodes if isinstance(node, ast.Import) for name in _imported(node)}
        self._by_name: defaultdict[str, set[Unit]] = defaultdict(set)
        # What runs when the program starts, and may set up anything.
        self._setup: set[Unit] = set()
        for statement in statements:
            self._add(statement)
        named = [node for node in nodes if isinstance(node, _FUNCTIONS) and node.name in remover.agent_names]
        for agent in [*remover.agents, *named]:
            self._add_calls_of(agent)
        self._digests: dict[frozenset[str], str] = {}

    def digest(self, names: frozenset[str]) -> str:
        """For code that uses these variables, attributes and modules."""
        if names not in self._digests:
            reached = self._setup | {Unit("", names, frozenset(names - self._by_name.keys()))}
            waiting = list(reached)
            while waiting:
                new = {unit for name in waiting.pop().names for unit in self._by_name.get(name, ())} - reached
                reached |= new
                waiting += new
            versions = {package_version(module) for unit in reached for module in unit.modules}
            text = "\n".join(sorted(versions | {unit.text for unit in reached}))
            self._digests[names] = hashlib.sha256(text.encode(errors="replace")).hexdigest()
        return self._digests[names]

    def _add(self, statement: ast.stmt) -> None:
        if isinstance(statement, _IMPORTS):
            # Each name is a unit, so that a longer list changes no digest.
            for alias, module in zip(statement.names, _modules_of(statement), strict=True):
                unit = Unit(f"{module} {alias.name} {alias.asname}", frozenset([alias.name]), frozenset([module]))
                name = alias.asname or alias.name.partition(".")[0]
                (self._setup if name == "*" else self._by_name[name]).add(unit)
            return
        nodes = list(ast.walk(statement))
        modules = frozenset(module for node in nodes if isinstance(node, _IMPORTS) for module in _modules_of(node))
        unit = Unit(ast.unparse(statement), frozenset([*_names_in(nodes), getattr(statement, "name", "")]), modules)
        if (subjects := self._subjects(statement, nodes)) is None:
            self._setup.add(unit)
        for name in subjects or ():
            self._by_name[name].add(unit)

    def _add_calls_of(self, agent: ast.FunctionDef | ast.AsyncFunctionDef) -> None:
        """An agent may build a client for its effects, whose state is not compared as an argument."""
        context = {each.arg for each in agent.args.args[:1]}
        for call in (node for node in ast.walk(agent) if isinstance(node, ast.Call)):
            names = frozenset(_names_in(list(ast.walk(call))))
            for name in _chain(call.func)[-2:] if context.isdisjoint(names) else ():
                if name in self._own or name[0].isupper():
                    self._by_name[name].add(Unit(ast.unparse(call), names))

    def _subjects(self, statement: ast.stmt, nodes: list[ast.AST]) -> set[str] | None:
        """The names whose meaning the statement can change. None if it may be any."""
        if isinstance(statement, (*_FUNCTIONS, ast.ClassDef)):
            decorators = [
                _chain(each.func if isinstance(each, ast.Call) else each) for each in statement.decorator_list
            ]
            if any(self._own.intersection(chain[-1:]) for chain in decorators):
                return None
            registries = {chain[0] for chain in decorators if len(chain) > 1}
            return {statement.name, *registries, *_members(statement), *_assigned_in(nodes)}
        if any(self._own.intersection(_chain(node.func)[-1:]) for node in nodes if isinstance(node, ast.Call)):
            return None
        if isinstance(statement, ast.Assign | ast.AnnAssign):
            stored = [node for node in nodes if isinstance(getattr(node, "ctx", None), ast.Store)]
            variables = [node.id for node in stored if isinstance(node, ast.Name)]
            return set(variables) if len(variables) == len(stored) else None
        if isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Call):
            # Such as `graph.add_node(…)`, but not `asyncio.run(…)`.
            *owners, _ = _chain(statement.value.func) or [""]
            return set(owners) if owners and owners[0] not in self._modules else None
        return None


class _WithoutAgents(ast.NodeTransformer):
    """Removes what a backtest runs or may rightly change: the agents and the worker's options. Also docstrings."""

    def __init__(self) -> None:
        self.agents: list[ast.FunctionDef | ast.AsyncFunctionDef] = []
        # Those that are registered without a decorator.
        self.agent_names: set[str] = set()

    def visit_FunctionDef(self, node: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.AST | None:
        if not any(map(_is_registration, node.decorator_list)):
            return self.generic_visit(node)
        self.agents.append(node)
        return None

    def visit_AsyncFunctionDef(self, node: ast.AsyncFunctionDef) -> ast.AST | None:
        return self.visit_FunctionDef(node)

    def visit_Expr(self, node: ast.Expr) -> ast.AST | None:
        return None if isinstance(node.value, ast.Constant) else self.generic_visit(node)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        if _chain(node.func)[-1:] == ["Worker"]:
            return ast.Constant("worker")
        if _is_registration(node):
            self.agent_names.update(each.id for each in node.args if isinstance(each, ast.Name))
            # A call may build the agent from objects that its effects use.
            node.args = [each for each in node.args if isinstance(each, ast.Call)]
            node.keywords = []
        return self.generic_visit(node)


def _is_registration(node: ast.expr) -> bool:
    while isinstance(node, ast.Call):
        node = node.func
    return isinstance(node, ast.Attribute) and node.attr == "agent"


def _chain(node: ast.AST) -> list[str]:
    """`["a", "b", "c"]` for `a.b[0].c`."""
    if isinstance(node, ast.Attribute):
        return [*_chain(node.value), node.attr]
    if isinstance(node, ast.Subscript):
        return _chain(node.value)
    return [node.id] if isinstance(node, ast.Name) else []


def _names_in(nodes: list[ast.AST]) -> Iterator[str]:
    for node in nodes:
        if isinstance(node, ast.Name | ast.Attribute):
            yield _chain(node)[-1]
        elif isinstance(node, ast.alias):
            yield node.name


def _members(definition: ast.stmt) -> list[str]:
    """An effect can call a method of an object whose class it never names."""
    body = definition.body if isinstance(definition, ast.ClassDef) else []
    return [node.name for node in body if isinstance(node, _FUNCTIONS) and not node.name.startswith("__")]


def _assigned_in(nodes: list[ast.AST]) -> Iterator[str]:
    """The global variables and objects that a function may change."""
    local = {node.arg for node in nodes if isinstance(node, ast.arg)}
    local |= {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    for node in nodes:
        if isinstance(node, ast.Global):
            yield from node.names
        elif isinstance(node, ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Store):
            yield from _chain(node) if local.isdisjoint(_chain(node)[:1]) else ()


def _imported(node: ast.Import) -> list[str]:
    return [alias.asname or alias.name.partition(".")[0] for alias in node.names]


def _modules_of(node: ast.Import | ast.ImportFrom) -> list[str]:
    """One for each name."""
    return [
        alias.name if isinstance(node, ast.Import) else "." * node.level + (node.module or "") for alias in node.names
    ]


@functools.lru_cache(maxsize=4_096)
def package_version(module: str) -> str:
    """Empty for what is not installed, and for this package, whose upgrade changes no effect."""
    package = module.partition(".")[0]
    if package in ("", "amas") or package in sys.stdlib_module_names:
        return ""
    versions = []
    for name in sorted(_distributions().get(package, [package])):
        with contextlib.suppress(importlib.metadata.PackageNotFoundError):
            distribution = importlib.metadata.distribution(name)
            origin = json.loads(distribution.read_text("direct_url.json") or "{}")
            # The source files of an editable installation are part of the program.
            if not origin.get("dir_info", {}).get("editable"):
                # A package from a directory or a repository can change without a new version.
                records = (distribution.read_text("RECORD") or "").splitlines() if origin else []
                versions += [name, distribution.version, *sorted(line for line in records if ".py," in line)]
    return " ".join(versions)


_distributions = functools.cache(importlib.metadata.packages_distributions)

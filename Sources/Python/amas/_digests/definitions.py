"""Finds the statements that give the user's global variables and objects their values.

The values themselves cannot be compared between two workers: they change while a worker runs, and hold credentials that
a worker for backtests lacks.
"""

import ast
import contextlib
import functools
import importlib.metadata
import importlib.util
import linecache
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

Namespace = dict[str, Any]
_DEFINITIONS: tuple[type, ...] = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


class Statement(NamedTuple):
    text: str
    # The variables and attributes that it reads.
    names: tuple[str, ...]


class ModuleSource:
    """An index of a module's source code. It is empty if the file cannot be read."""

    def __init__(self, path: str) -> None:
        # By the global variable that they assign or change.
        self.statements: defaultdict[str, list[Statement]] = defaultdict(list)
        # The module and the original name of each variable that is imported with `from`.
        self.imports: dict[str, tuple[str, str]] = {}
        # The calls anywhere in the module, by the name of what they call.
        self.calls: defaultdict[str, list[Statement]] = defaultdict(list)
        try:
            tree = ast.parse("".join(linecache.getlines(path)))
        except (SyntaxError, ValueError):
            return
        for node in ast.walk(tree):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Name | ast.Attribute):
                name = node.func.id if isinstance(node.func, ast.Name) else node.func.attr
                if name[0].isupper() or name[0] == "_":
                    self.calls[name].append(_statement(node))
            elif isinstance(node, ast.ImportFrom):
                module = "." * node.level + (node.module or "")
                self.imports.update((alias.asname or alias.name, (module, alias.name)) for alias in node.names)
            elif isinstance(node, ast.ClassDef):
                self.statements[node.name] += [
                    _statement(each) for each in node.body if isinstance(each, ast.Assign | ast.AnnAssign)
                ]
        self._add_block(tree.body)

    def _add_block(self, body: list[ast.stmt]) -> None:
        for node in body:
            if isinstance(node, ast.If) and "__main__" in ast.dump(node.test):
                self._add_block(node.body)
            elif not isinstance(node, _DEFINITIONS):
                for name in set(_changed_by(node)):
                    self.statements[name].append(_statement(node))


module_source = functools.lru_cache(maxsize=1_024)(ModuleSource)


def import_origin(namespace: Namespace, name: str) -> tuple[str, str] | None:
    """The module from which a variable was imported, and its name there."""
    if not (origin := module_source(namespace.get("__file__") or "").imports.get(name)):
        return None
    try:
        return importlib.util.resolve_name(origin[0], namespace.get("__package__")), origin[1]
    except ImportError:
        return None


@functools.lru_cache(maxsize=1_024)
def package_version(module: str) -> str:
    """Empty for the standard library, and for this package, whose upgrade changes no effect."""
    package = module.partition(".")[0]
    if package == "amas" or package in sys.stdlib_module_names:
        return ""
    # Most packages have the name of their distribution, which saves reading the file lists of all others.
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        return f"{package} {importlib.metadata.version(package)}"
    return " ".join(sorted(f"{name} {importlib.metadata.version(name)}" for name in _distributions().get(package, ())))


_distributions = functools.cache(importlib.metadata.packages_distributions)


def _statement(node: ast.AST) -> Statement:
    read = (each for each in ast.walk(node) if isinstance(getattr(each, "ctx", None), ast.Load))
    return Statement(ast.unparse(node), tuple(_names_of(read)))


def _names_of(nodes: Iterable[ast.AST]) -> Iterator[str]:
    for node in nodes:
        if isinstance(node, ast.Name | ast.Attribute):
            yield node.id if isinstance(node, ast.Name) else node.attr


def _changed_by(statement: ast.stmt) -> Iterator[str]:
    """`mailer` for `mailer = …`, `mailer.sender = …` and `mailer.use(…)`."""
    for node in ast.walk(statement):
        subject: ast.AST | None = None
        if isinstance(getattr(node, "ctx", None), ast.Store | ast.Del):
            subject = node
        elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            subject = node.value.func
        while isinstance(subject, ast.Attribute | ast.Subscript):
            subject = subject.value
        if isinstance(subject, ast.Name):
            yield subject.id

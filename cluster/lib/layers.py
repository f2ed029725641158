"""Checks the layer order in Swift and Python, and import cycles in Python and TypeScript; run by `lint`.

usage: layers.py SOURCES
"""

import ast
import graphlib
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

LAYERS = ["Shims", "Base", "Consensus", "Services", "Agents", "Engine", "Server", "Command", "Tools"]
FEATURES = {"Automation", "Graph", "Inputs", "Integrations", "Learning", "MCP", "Providers", "Workers"}
SOURCE_SUFFIXES = {".swift", ".c", ".modulemap"}
# `import` is a keyword, so outside comments and literals it starts an import, whatever attributes precede it.
IMPORT = re.compile(r"import(?<![\w.`]import)\s+(?:(?:typealias|struct|class|enum|protocol|let|var|func)\s+)?`?(\w+)")
COMMENT_OR_LITERAL = re.compile(
    "|".join(
        [
            r"//[^\n]*",
            r"/\*(?:/\*.*?\*/|.)*?\*/",
            r'(#+)("""(?=\n)|"|/).*?\2\1',
            r'"""(?:\\.|[^\\])*?"""',
            r'"(?:\\.|[^"\\\n])*"',
        ]
    ),
    re.DOTALL,
)
# The subpackages and modules at the top of the Python package, one list for each layer.
PYTHON_LAYERS = [
    ["_values", "checkpoint", "errors"],
    ["_transport", "_client", "client", "streams"],
    ["_digests"],
    ["_replay"],
    ["_output"],
    ["_checkpoints"],
    ["_backtests"],
    ["_waits", "_operations", "_conversations"],
    ["_worker", "context", "outcome", "worker", "async_client"],
    ["adapters", "testing", "__init__"],
]
# Comments and literals also match, without a path, so that an import inside one is skipped.
TYPESCRIPT_IMPORT = re.compile(
    "|".join(
        [
            r"""(?<![\w$.])(?:from|import)\s*(?:\(\s*)?(["'])(?P<path>\.[^"'\n]*)\1""",
            r"//[^\n]*",
            r"/\*.*?\*/",
            r"""(["'])(?:\\.|[^\\\n])*?\3""",
            r"`(?:\\.|[^\\])*?`",
        ]
    ),
    re.DOTALL,
)


def imports(source: str) -> Iterator[tuple[int, str]]:
    """Yields the line number and the module of each import."""
    code = COMMENT_OR_LITERAL.sub(lambda match: " " + "\n" * match[0].count("\n"), source)
    for match in IMPORT.finditer(code):
        yield code.count("\n", 0, match.start()) + 1, match[1]


def broken_rule(module: str, layer: str, imported: str, imported_layer: str) -> str | None:
    if LAYERS.index(imported_layer) > LAYERS.index(layer):
        return "a layer imports only itself and earlier layers"
    if (layer, imported_layer) == ("Engine", "Agents"):
        return "Engine does not import Agents"
    if module == "APICore" and (imported in FEATURES or imported_layer == "Agents"):
        return "APICore imports no feature"
    if imported.endswith("API") and (module.endswith("API") or module in ("APICore", "APISupport")):
        return "only Node combines the route modules"
    return None


def swift_problems(sources: Path) -> Iterator[str]:
    layer_of = {path.name.replace("-", "_"): layer for layer in LAYERS for path in sources.glob(f"{layer}/*")}
    for file in sorted(sources.rglob("*")):
        directories = file.relative_to(sources).parent.parts
        if file.suffix not in SOURCE_SUFFIXES or "node_modules" in directories:
            continue
        if len(directories) < 2 or directories[0] not in LAYERS:
            yield f"{file}: not in {sources}/LAYER/MODULE; the layers are {', '.join(LAYERS)}"
        elif file.suffix == ".swift":
            layer, module = directories[:2]
            for line, imported in imports(file.read_text(encoding="utf-8")):
                if imported in layer_of and (rule := broken_rule(module, layer, imported, layer_of[imported])):
                    yield f"{file}:{line}: {layer}/{module} imports {layer_of[imported]}/{imported}; {rule}"


def python_file(module: Path) -> Path | None:
    """The file of a package or a module, whose name is given as a path."""
    return next((file for file in (module / "__init__.py", module.with_suffix(".py")) if file.is_file()), None)


def python_imports(file: Path, package: Path) -> Iterator[tuple[int, Path]]:
    """Yields the line number and the file of each import from the package, also in functions and for types."""
    for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"), file)):
        if isinstance(node, ast.Import):
            files = [python_file(package.parent.joinpath(*alias.name.split("."))) for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            start = file.parents[node.level - 1] if node.level else package.parent
            module = start.joinpath(*(node.module or "").split("."))
            files = [python_file(module / alias.name) or python_file(module) for alias in node.names]
        else:
            continue
        yield from ((node.lineno, imported) for imported in dict.fromkeys(files) if imported)


def python_problems(package: Path) -> Iterator[str]:
    layer_of = {name: layer for layer, names in enumerate(PYTHON_LAYERS) for name in names}
    top_name = {file: file.relative_to(package).parts[0].removesuffix(".py") for file in package.rglob("*.py")}
    graph: graphlib.TopologicalSorter[Path] = graphlib.TopologicalSorter()
    for file, name in sorted(top_name.items()):
        if name not in layer_of:
            yield f"{file}: {name} is in no layer; add it to PYTHON_LAYERS in cluster/lib/layers.py"
            continue
        for line, imported in python_imports(file, package):
            graph.add(file, imported)
            imported_name = top_name.get(imported)
            if imported_name in layer_of and layer_of[imported_name] > layer_of[name]:
                yield f"{file}:{line}: {name} imports {imported_name}; a layer imports only itself and earlier layers"
    yield from cycle_problems(graph, package)


def typescript_imports(file: Path) -> Iterator[Path]:
    """Yields the file of each relative import or re-export, also of types and with `import()`."""
    for match in TYPESCRIPT_IMPORT.finditer(file.read_text(encoding="utf-8")):
        if match["path"]:
            yield Path(os.path.normpath(file.parent / match["path"])).with_suffix(".ts")


def typescript_problems(package: Path) -> Iterator[str]:
    graph = {file: list(typescript_imports(file)) for file in sorted(package.rglob("*.ts"))}
    yield from cycle_problems(graphlib.TopologicalSorter(graph), package)


def cycle_problems(graph: graphlib.TopologicalSorter[Path], package: Path) -> Iterator[str]:
    """Reports the first cycle, if there is one."""
    try:
        graph.prepare()
    except graphlib.CycleError as error:
        cycle = " imports ".join(str(file.relative_to(package)) for file in reversed(error.args[1]))
        yield f"{package}: import cycle: {cycle}"


if __name__ == "__main__":
    root = Path(sys.argv[1])
    problems = [
        *swift_problems(root),
        *python_problems(root / "Python/amas"),
        *typescript_problems(root / "TypeScript/src"),
    ]
    sys.exit("\n".join(problems) or 0)

"""Checks the imports of all Swift sources against the layer order; run by `lint`. usage: layers.py SOURCES"""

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


def problems(sources: Path) -> Iterator[str]:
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


if __name__ == "__main__":
    sys.exit("\n".join(problems(Path(sys.argv[1]))) or 0)

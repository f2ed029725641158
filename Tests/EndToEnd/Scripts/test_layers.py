"""./cluster/lint, in a small project that is no git checkout, so that only the layers are checked."""

import shutil
import subprocess

import pytest
from harness import PROJECT

MODULES = [
    "Base/JSON",
    "Services/Access",
    "Services/MCP",
    "Agents/CodeAgents",
    "Engine/Workers",
    "Server/TaskAPI",
    "Tools/amas-sim",
]
PYTHON_FILES = ["__init__.py", "errors.py", "context.py", "_waits/__init__.py", "_waits/parking.py"]


@pytest.fixture
def lint_files(tmp_path):
    """Returns what lint reports about the files, by their paths in Sources; nothing if they pass."""
    (tmp_path / "cluster/lib").mkdir(parents=True)
    for file in PROJECT / "cluster/lint", *PROJECT.glob("cluster/lib/*.*"):
        shutil.copy(file, tmp_path / file.relative_to(PROJECT))

    def run(files):
        for directory in MODULES:
            (tmp_path / "Sources" / directory).mkdir(parents=True, exist_ok=True)
        for path, source in files.items():
            (tmp_path / "Sources" / path).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / "Sources" / path).write_text(source)
        result = subprocess.run([tmp_path / "cluster/lint"], capture_output=True, text=True)
        return result.stderr if result.returncode else None

    return run


@pytest.fixture
def lint(lint_files):
    return lambda module, source: lint_files({f"{module}/File.swift": source})


@pytest.fixture
def lint_python(lint_files):
    empty = dict.fromkeys(PYTHON_FILES, "")
    return lambda files: lint_files({f"Python/amas/{path}": source for path, source in (empty | files).items()})


@pytest.fixture
def lint_typescript(lint_files):
    return lambda files: lint_files({f"TypeScript/src/{path}": source for path, source in files.items()})


@pytest.mark.parametrize(
    "source",
    [
        "import MCP",
        "public import MCP",
        "@preconcurrency @_spi(Internal) package import MCP",
        "import struct MCP.Tool",
        "import JSON; import `MCP`.Tools",
        "  import /* why */\n  MCP",
        'let pattern = "/*"; import MCP /* why */',
    ],
)
def test_every_spelling_of_an_import_is_found(lint, source):
    assert "File.swift:2: Base/JSON imports Services/MCP" in lint("Base/JSON/Deep", f"#if DEBUG\n{source}\n#endif")


@pytest.mark.parametrize(
    ("module", "source", "message"),
    [
        ("Command/CLI", "import amas_sim", "only itself and earlier layers"),
        ("Engine/Workers", "import CodeAgents", "Engine does not import Agents"),
        ("Server/APICore", "import Workers", "APICore imports no feature"),
        ("Server/APICore", "import CodeAgents", "APICore imports no feature"),
        ("Server/WorkerAPI", "import TaskAPI", "only Node combines the route modules"),
        ("Server/APISupport", "import TaskAPI", "only Node combines the route modules"),
        ("Stray/Deep", "", "not in Sources/LAYER/MODULE"),
        ("Base", "", "not in Sources/LAYER/MODULE"),
    ],
)
def test_each_rule_fails_lint(lint, module, source, message):
    assert message in lint(module, source)


@pytest.mark.parametrize(
    ("module", "source"),
    [
        ("Services/MCP", "import Access\nimport Foundation\nimport JSON"),
        ("Server/TaskAPI", "import CodeAgents\nimport Workers"),
        ("Server/APICore", "import Access"),
        ("Base/JSON", '// import MCP\n/* /* */ import MCP */ f("import MCP", #"" import MCP"#, """\nimport MCP\n""")'),
    ],
)
def test_allowed_imports_comments_and_strings_pass(lint, module, source):
    assert lint(module, source) is None


@pytest.mark.parametrize(
    ("source", "imported"),
    [
        ("from .._waits.parking import Parking", "_waits"),
        ("from .._waits import parking", "_waits"),
        ("from .. import errors, _waits", "_waits"),
        ("from amas._waits.parking import *", "_waits"),
        ("import os, amas._waits.parking as parking", "_waits"),
        ("if TYPE_CHECKING: from ..context import Context", "context"),
        ("def late(): from ..context import current", "context"),
        ("from .. import Worker", "__init__"),
        ("import amas", "__init__"),
    ],
)
def test_every_spelling_of_a_python_import_is_found(lint_python, source, imported):
    assert f"tree.py:2: _replay imports {imported}; a layer" in lint_python({"_replay/tree.py": f"\n{source}"})


def test_a_python_import_cycle_inside_a_layer_fails_lint(lint_python):
    report = lint_python(
        {
            "_replay/a.py": "from .b import B",
            "_replay/b.py": "if TYPE_CHECKING: from .c import C",
            "_replay/c.py": "def late(): from . import a",
        }
    )
    assert "import cycle" in report
    for importer, imported in "ab", "bc", "ca":
        assert f"_replay/{importer}.py imports _replay/{imported}.py" in report


@pytest.mark.parametrize("path", ["_stray.py", "_stray/deep.py"])
def test_a_python_file_outside_the_layers_fails_lint(lint_python, path):
    assert "_stray is in no layer" in lint_python({path: ""})


def test_allowed_python_imports_comments_and_strings_pass(lint_python):
    files = {
        "__init__.py": "from .context import Context",
        "context.py": "from ._waits import parking\nfrom .errors import Error",
        "_waits/parking.py": "import errors\nfrom ..errors import Error\n# import amas\ntext = 'import amas'",
    }
    assert lint_python(files) is None


@pytest.mark.parametrize(
    "source",
    [
        'import { Tree } from "../replay/tree.ts";',
        'import type { Tree } from "../replay/tree.ts";',
        'import {\n  type Tree, // the "root"\n} from "../replay/tree.ts";',
        "import * as tree from '../replay/tree.js';",
        'import "../replay/tree.ts";',
        'export * from "../replay/tree.ts";',
        'const pattern = "/*"; const tree = await import("../replay/tree.ts"); /* why */',
        'type Tree = import("../replay/tree.ts").Tree;',
    ],
)
def test_a_typescript_import_cycle_fails_lint(lint_typescript, source):
    report = lint_typescript(
        {
            "replay/tree.ts": 'import { Call } from "./calls.ts";',
            "replay/calls.ts": 'import { Runner } from "../worker/runner.ts";',
            "worker/runner.ts": source,
        }
    )
    assert "import cycle" in report
    assert "replay/tree.ts imports replay/calls.ts" in report
    assert "replay/calls.ts imports worker/runner.ts" in report
    assert "worker/runner.ts imports replay/tree.ts" in report


def test_allowed_typescript_imports_comments_and_strings_pass(lint_typescript):
    mentions = [
        '// import "./index.ts";',
        '/**\n * import "./index.ts";\n */',
        """const text = 'import "./index.ts"';""",
        'const template = `\nimport "./index.ts";`;',
        'const bytes = Buffer.from("./index.ts");',
    ]
    files = {
        "index.ts": 'import "node:fs";\nexport * from "./errors.ts";\nexport * from "./values/json.ts";',
        "values/json.ts": 'import type { AmasError } from "../errors.ts";',
        "errors.ts": "\n".join(mentions),
    }
    assert lint_typescript(files) is None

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


@pytest.fixture
def lint(tmp_path):
    """Returns what lint reports about one source file; nothing if it passes."""
    (tmp_path / "cluster/lib").mkdir(parents=True)
    for file in PROJECT / "cluster/lint", *PROJECT.glob("cluster/lib/*.*"):
        shutil.copy(file, tmp_path / file.relative_to(PROJECT))

    def run(module, source):
        for directory in *MODULES, module:
            (tmp_path / "Sources" / directory).mkdir(parents=True, exist_ok=True)
        (tmp_path / "Sources" / module / "File.swift").write_text(source)
        result = subprocess.run([tmp_path / "cluster/lint"], capture_output=True, text=True)
        return result.stderr if result.returncode else None

    return run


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

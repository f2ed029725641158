"""Running TypeScript programs that import "amas". cluster/lib/typescript.sh installs the tools."""

import hashlib
import os
import tempfile
from pathlib import Path

from .cluster import PROJECT
from .failure import Failure
from .processes import execute

BUILD = PROJECT / ".build/typescript"
PACKAGE = BUILD / "node_modules/amas"
NODE = os.environ.get("TEST_NODE", "")
OLDEST_NODE = os.environ.get("TEST_OLDEST_NODE", "")
ESBUILD = os.environ.get("TEST_ESBUILD", "")
# The reason to skip a test if NODE is empty.
MISSING = "installing Node and TypeScript requires micromamba"


def command(program: Path, *, oldest: bool = False) -> list[str]:
    """Returns the command that runs a .ts file in any directory, on the newest Node or on Node 20."""
    return [OLDEST_NODE if oldest else NODE, str(transpile(program))]


def transpile(program: Path) -> Path:
    """Joins the program and its relative imports into a JavaScript file, from which Node finds the built package."""
    if not NODE:
        raise Failure(MISSING)
    code = execute(ESBUILD, program, "--bundle", "--packages=external", "--format=esm", "--target=node20")
    path = BUILD / "programs" / f"{program.stem}-{hashlib.sha256(code.encode()).hexdigest()[:16]}.mjs"
    path.parent.mkdir(exist_ok=True)
    # Another test may be starting the same program.
    with tempfile.NamedTemporaryFile(dir=path.parent, delete=False) as file:
        file.write(code.encode())
    return Path(file.name).replace(path)


def tsc(directory: Path, *arguments: str | Path) -> None:
    """Runs the compiler with Node's type declarations."""
    execute(NODE, os.environ["TEST_TSC"], "--typeRoots", os.environ["TEST_TYPE_ROOTS"], *arguments, cwd=directory)


def pack(directory: Path) -> Path:
    """Writes the file that `npm install` takes."""
    return Path(execute(PROJECT / "cluster/typescript", "--pack", directory).strip())

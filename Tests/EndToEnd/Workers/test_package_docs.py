"""The wheel has a README and a skill whose code runs, and the public API has doc comments."""

import dataclasses
import email
import importlib
import inspect
import pkgutil
import re
import sys
import typing
import zipfile
from collections.abc import Callable, Iterator

import amas.adapters
import pytest
from harness import PROJECT, execute

ADAPTERS = [
    f"amas.adapters.{each.name}" for each in pkgutil.iter_modules(amas.adapters.__path__) if each.name[0] != "_"
]
# Only the package calls their constructors.
HANDLES = {
    "AsyncConversation",
    "AsyncStream",
    "Context",
    "Conversation",
    "History",
    "OtherConversation",
    "Run",
    "Stream",
}


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    directory = tmp_path_factory.mktemp("wheel")
    build = "import sys, flit_core.buildapi as flit; flit.build_wheel(sys.argv[1])"
    execute(sys.executable, "-c", build, directory, cwd=PROJECT / "Sources/Python")
    with zipfile.ZipFile(next(directory.glob("*.whl"))) as wheel:
        (metadata,) = [name for name in wheel.namelist() if name.endswith("/METADATA")]
        readme = email.message_from_string(wheel.read(metadata).decode()).get_payload()
        return {"README.md": readme, "SKILL.md": wheel.read("amas/SKILL.md").decode()}


@pytest.mark.filterwarnings("error::amas.testing.OutsideEffectWarning")
@pytest.mark.parametrize("name", ["README.md", "SKILL.md"])
def test_a_page_of_the_wheel_stands_alone_and_its_code_runs(pages, name, tmp_path):
    assert not re.search(r"\]\((?!https://)", pages[name])
    program = tmp_path / "example.py"
    program.write_text("\n".join(re.findall(r"^```python\n(.*?)^```", pages[name], re.DOTALL | re.MULTILINE)))
    example = {"__name__": "example"}
    exec(compile(program.read_text(), program, "exec"), example)
    example["test_refund"]()


def arguments_of(function: Callable) -> set[str]:
    """Of overloads only the keywords count, because the positional arguments have one name in the implementation."""
    overloaded = [
        each for overload in typing.get_overloads(function) for each in inspect.getfullargspec(overload).kwonlyargs
    ]
    return {*inspect.signature(function).parameters, *overloaded} - {"self"}


def omissions(label: str, doc: str | None, names: set[str]) -> Iterator[str]:
    # Without a docstring, a dataclass gets its signature as one.
    if not doc or doc.startswith(f"{label}("):
        yield f"{label} has no docstring"
        return
    listed = set(re.findall(r"^    (\w+)(?: \(.*?\))?: ", inspect.cleandoc(doc), re.MULTILINE))
    yield from (f"{label} does not list {name}" for name in sorted(names - listed))
    yield from (f"{label} lists the unknown {name}" for name in sorted(listed - names))


def omissions_of_class(public: type) -> Iterator[str]:
    own = [base for base in public.__mro__ if base.__module__.startswith("amas.")]
    # A framework documents the hooks that an adapter overrides.
    hooks = {name for base in public.__mro__ if base not in own and base.__module__ != "builtins" for name in dir(base)}
    names = {name for base in own for name in inspect.get_annotations(base)}
    constructors = [vars(base)["__init__"] for base in own if "__init__" in vars(base)]
    if constructors and public.__name__ not in HANDLES:
        names |= arguments_of(constructors[0])
    if not dataclasses.is_dataclass(public):
        names |= {name for each in constructors for name in re.findall(r"self\.(\w+): ", inspect.getsource(each))}
    yield from omissions(public.__name__, public.__doc__, {name for name in names if name[0] != "_"})
    for name, member in {name: member for base in reversed(own) for name, member in vars(base).items()}.items():
        if name[0] != "_" and name not in hooks and (inspect.isfunction(member) or isinstance(member, property)):
            arguments = arguments_of(member) if inspect.isfunction(member) else set()
            yield from omissions(f"{public.__name__}.{name}", member.__doc__, arguments)


@pytest.mark.parametrize("module_name", ["amas", "amas.testing", *ADAPTERS])
def test_each_public_name_has_a_docstring_with_its_arguments(module_name):
    module = importlib.import_module(module_name)
    found = []
    for name in module.__all__:
        public = getattr(module, name)
        is_class = inspect.isclass(public)
        found += omissions_of_class(public) if is_class else omissions(name, public.__doc__, arguments_of(public))
    assert module.__all__ and not found, "\n".join(found)

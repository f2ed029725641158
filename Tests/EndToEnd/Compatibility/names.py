"""The public names of a binary and the Python package, and their text format: one "group: name name ..." per line."""

import ast
import inspect
import json
import re
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

import amas
import amas.testing
from servers import Node, execute

Name = tuple[str, str]  # group, name
# The result of `static_names` for each binary, because reading them takes several seconds.
_static_names: dict[str, set[Name]] = {}


def collect(node: Node) -> set[Name]:
    if node.amas not in _static_names:
        _static_names[node.amas] = static_names(node)
    names = set(_static_names[node.amas])
    for metric, kind in re.findall(r"^# TYPE (\S+) (\S+)", node.send("GET", "/metrics").text, re.MULTILINE):
        names.add((f"metric {metric}", kind))
    for agent in node.api("GET", "/agents")["agents"]:
        names.update((f"task types of {agent['agent_id']}", task_type) for task_type in agent["task_types"])
    return names


def static_names(node: Node) -> set[Name]:
    """The names that do not depend on the node's data."""
    names = set(command_names(json.loads(execute(node.amas, "--experimental-dump-help"))["command"], "amas"))
    names.update(api_names(node.send("GET", "/openapi.json").json))
    for row in execute(node.amas, "config", "settings").splitlines()[1:]:
        key, variable = row.split()[:2]
        names.add((f"setting {key}", variable))
    names.update(exported_names(amas), exported_names(amas.testing), adapter_names())
    return names


def exported_names(module: ModuleType) -> Iterator[Name]:
    for name in module.__all__:
        yield f"exports of {module.__name__}", name
        exported = getattr(module, name)
        path = f"{module.__name__}.{name}"
        if inspect.isclass(exported):
            yield from member_names(exported, path)
        else:
            yield from parameter_names(exported, path)


def member_names(exported: type, path: str) -> Iterator[Name]:
    for base in exported.__mro__:
        if not base.__module__.startswith("amas."):
            continue
        # Attributes such as `ctx.parameters` exist only on instances.
        assigned = re.findall(r"\bself\.(\w+)(?::| =)", inspect.getsource(base))
        for member in {*vars(base), *inspect.get_annotations(base), *assigned}:
            if member == "__init__" or not member.startswith("_"):
                yield f"members of {path}", member
                yield from parameter_names(getattr(exported, member, None), f"{path}.{member}")


def parameter_names(function: object, path: str) -> Iterator[Name]:
    """Only the parameters that a caller can name."""
    if inspect.isfunction(function):
        for parameter in inspect.signature(function).parameters.values():
            if parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY) and parameter.name != "self":
                yield f"parameters of {path}", parameter.name


def adapter_names() -> Iterator[Name]:
    """Reads the source, because importing an adapter needs its framework."""
    for file in Path(amas.__file__).parent.glob("adapters/[!_]*.py"):
        module = f"amas.adapters.{file.stem}"
        statements = ast.parse(file.read_text()).body
        exports = []
        for statement in statements:
            if isinstance(statement, ast.Assign) and ast.unparse(statement.targets[0]) == "__all__":
                exports = ast.literal_eval(statement.value)
        yield from ((f"exports of {module}", name) for name in exports)
        for statement in statements:
            if isinstance(statement, ast.FunctionDef) and statement.name in exports:
                for parameter in statement.args.args + statement.args.kwonlyargs:
                    yield f"parameters of {module}.{statement.name}", parameter.arg


def command_names(command: Any, path: str) -> Iterator[Name]:
    for argument in command.get("arguments", []):
        for flag in argument.get("names", []):
            yield f"flags of {path}", ("--" if flag["kind"] == "long" else "-") + flag["name"]
    for subcommand in command.get("subcommands", []):
        for name in subcommand["commandName"], *subcommand.get("aliases", []):
            yield f"commands of {path}", name
            yield from command_names(subcommand, f"{path} {name}")


def api_names(document: Any) -> Iterator[Name]:
    def resolve(item: Any) -> Any:
        if "$ref" not in item:
            return item
        _, _, section, name = item["$ref"].split("/")
        return document["components"][section][name]

    def fields(schema: Any, parents: tuple[Any, ...] = ()) -> Iterator[str]:
        """Paths, not schema names, so that a schema may be renamed or inlined."""
        if not isinstance(schema, dict) or (schema := resolve(schema)) in parents:
            return
        parents = (*parents, schema)
        for name, child in schema.get("properties", {}).items():
            yield name
            yield from (f"{name}.{field}" for field in fields(child, parents))
        children = [child for keyword in ("allOf", "anyOf", "oneOf") for child in schema.get(keyword, [])]
        for child in schema.get("items"), schema.get("additionalProperties"), *children:
            yield from fields(child, parents)

    def body_fields(message: Any) -> Iterator[str]:
        for content in resolve(message).get("content", {}).values():
            yield from fields(content.get("schema"))

    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            route = f"{method.upper()} {path}"
            yield f"route {route}", operation["operationId"]
            yield from ((f"parameters of {route}", resolve(item)["name"]) for item in operation.get("parameters", []))
            yield from ((f"request of {route}", field) for field in body_fields(operation.get("requestBody", {})))
            for status, response in operation["responses"].items():
                group = f"response {status} of {route}" if status.startswith("2") else "error responses"
                yield from ((group, field) for field in body_fields(response))


def to_text(names: set[Name]) -> str:
    groups: dict[str, list[str]] = {}
    for group, name in sorted(names):
        groups.setdefault(group, []).append(name)
    return "".join(f"{group}: {' '.join(members)}\n" for group, members in groups.items())


def from_text(text: str) -> set[Name]:
    lines = (line.split(": ", 1) for line in text.splitlines())
    return {(group, name) for group, members in lines for name in members.split()}

"""The official JSON Schemas of the protocol. They are not part of the repository."""

import functools
import json

import pytest
from harness import PROJECT
from jsonschema import Draft202012Validator

DIRECTORY = PROJECT.parent / "shared/data/platforms/mcp"
needs_schemas = pytest.mark.skipif(not DIRECTORY.is_dir(), reason=f"the official MCP schemas are not in {DIRECTORY}")


@functools.cache
def definitions(revision: str) -> dict:
    return json.loads((DIRECTORY / f"schema-{revision}.json").read_text())["$defs"]


def validate(value: object, revision: str, name: str) -> None:
    Draft202012Validator({"$ref": f"#/$defs/{name}", "$defs": definitions(revision)}).validate(value)

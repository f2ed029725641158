"""The vendors' schemas and sample payloads, which are kept outside the project."""

import functools
import json
import re
from collections.abc import Callable
from typing import Any

import jsonschema
import pytest
from harness import PROJECT

PLATFORMS = PROJECT.parent / "shared/data/platforms"


@functools.cache
def load(name: str) -> Any:
    return json.loads((PLATFORMS / name).read_text())


def require_vendor_files() -> None:
    if not PLATFORMS.is_dir():
        pytest.skip("../shared is absent: no vendor's sample is sent, and Jira's and Notion's schemas are not checked")


@functools.cache
def check(name: str, pointer: str, text: str) -> None:
    document = {**load(name), "$ref": pointer} if pointer else load(name)
    validator = jsonschema.validators.validator_for(document, jsonschema.Draft4Validator)(document)
    error = jsonschema.exceptions.best_match(validator.iter_errors(json.loads(text)))
    assert error is None, f"{name}{pointer} at {error.json_path}: {error.message[:500]}"


def schema(name: str, pointer: str = "") -> Callable[[Any], None]:
    """A validator that accepts everything if the file is absent. Markers are zeroed, so that the cache hits."""

    def validate(value: Any) -> None:
        if PLATFORMS.is_dir():
            check(name, pointer, re.sub("[0-9a-f]{32}", "0" * 32, json.dumps(value)))

    return validate

"""The vendors' schemas and sample payloads, which are kept outside the project."""

import functools
import json
from collections.abc import Callable
from typing import Any

import jsonschema
import pytest
from demo_cluster import PROJECT

PLATFORMS = PROJECT.parent / "shared/data/platforms"


@functools.cache
def load(name: str) -> Any:
    return json.loads((PLATFORMS / name).read_text())


def require_vendor_files() -> None:
    if not PLATFORMS.is_dir():
        pytest.skip("../shared is absent: no vendor's sample is sent, and Jira's and Notion's schemas are not checked")


def schema(name: str, pointer: str | None = None) -> Callable[[Any], None]:
    """A validator that accepts everything if the file is absent."""

    def validate(value: Any) -> None:
        if not PLATFORMS.is_dir():
            return
        document = {**load(name), "$ref": pointer} if pointer else load(name)
        validator = jsonschema.validators.validator_for(document, jsonschema.Draft4Validator)(document)
        error = jsonschema.exceptions.best_match(validator.iter_errors(value))
        assert error is None, f"{name}{pointer or ''} at {error.json_path}: {error.message[:500]}"

    return validate

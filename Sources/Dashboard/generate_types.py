"""Reads the OpenAPI document on standard input and prints TypeScript types for the routes under /api/v1."""

import json
import sys
from typing import Any

Schema = dict[str, Any]

SCALARS: dict[str, str] = {
    "string": "string",
    "integer": "number",
    "number": "number",
    "boolean": "boolean",
    "null": "null",
    "blob": "Blob",
    "progress": "(share: number) => void",
}


def typescript(schema: Schema | bool, indent: str) -> str:
    if isinstance(schema, bool):
        return "unknown" if schema else "never"
    if "$ref" in schema:
        return f"Schemas[{json.dumps(schema['$ref'].rpartition('/')[2])}]"
    if "const" in schema:
        return json.dumps(schema["const"])
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    if alternatives := schema.get("anyOf") or schema.get("oneOf"):
        return " | ".join(typescript(alternative, indent) for alternative in alternatives)
    kind = schema.get("type")
    if isinstance(kind, list):
        return " | ".join(typescript({**schema, "type": one}, indent) for one in kind)
    if kind == "array":
        return f"Array<{typescript(schema.get('items', {}), indent)}>"
    if kind == "object":
        return object_type(schema, indent)
    return SCALARS.get(str(kind), "unknown")


def object_type(schema: Schema, indent: str) -> str:
    if not schema.get("properties"):
        return f"Record<string, {typescript(schema.get('additionalProperties', True), indent)}>"
    inner = indent + "  "
    lines = [
        f"{inner}{json.dumps(name)}{'' if name in schema.get('required', []) else '?'}: {typescript(value, inner)};"
        for name, value in schema["properties"].items()
    ]
    return "\n".join(["{", *lines, indent + "}"])


def record(properties: dict[str, Schema], required: list[str] | None = None) -> Schema:
    return {"type": "object", "properties": properties, "required": list(properties) if required is None else required}


def json_schema(message: Schema) -> Schema | None:
    schema: Schema | None = message.get("content", {}).get("application/json", {}).get("schema")
    return schema


def operation_schema(operation: Schema) -> Schema:
    """Describes the options and the response of an operation as one object."""
    parameters = operation.get("parameters", [])
    options: dict[str, Schema] = {}
    required: list[str] = []
    if path := {item["name"]: {"type": ["string", "integer"]} for item in parameters if item.get("in") == "path"}:
        options["path"] = record(path)
        required.append("path")
    if query := {item["name"]: item["schema"] for item in parameters if item.get("in") == "query"}:
        options["query"] = record(query, [])
    for header, option in ("Idempotency-Key", "idempotencyKey"), ("If-Match", "ifMatch"):
        if any(item.get("name") == header for item in parameters):
            options[option] = {"type": "string"}
    if body := json_schema(operation.get("requestBody", {})):
        options["body"] = body
        if operation["requestBody"].get("required"):
            required.append("body")
    elif "requestBody" in operation:
        options["file"] = {"type": "blob"}
        options["onProgress"] = {"type": "progress"}
        required.append("file")
    responses: list[Schema] = []
    for status, response in operation["responses"].items():
        schema = json_schema(response) or {"type": "null"}
        # The page does not request event streams, which end with 204.
        if "text/event-stream" in json.dumps(operation["responses"]) and status == "204":
            continue
        if status.startswith("2") and schema not in responses:
            responses.append(schema)
    return record({"options": record(options, required), "response": {"anyOf": responses}})


def main() -> None:
    document = json.load(sys.stdin)
    operations = {
        f"{method.upper()} {path}": operation_schema(operation)
        for path, methods in document["paths"].items()
        # The OIDC routes exist only where OIDC is configured, and the page does not fetch them.
        if path.startswith("/api/v1/") and "/oidc/" not in path
        for method, operation in methods.items()
    }
    print("// Generated from /openapi.json by ./cluster/dashboard --types. Do not edit.\n")
    print(f"export interface Schemas {typescript(record(document['components']['schemas']), '')}\n")
    print(f"export interface Operations {typescript(record(dict(sorted(operations.items()))), '')}")


main()

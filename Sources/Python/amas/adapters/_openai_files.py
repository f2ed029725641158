"""Files in the input and the tool results of the OpenAI Agents SDK."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import itertools
from collections.abc import Callable, Iterable
from typing import Any

from agents import OpenAIChatCompletionsModel

from .._values.file_blocks import Json, placeholders_in
from .._values.files import File
from ._files import is_gateway, message_items, parts_of, read_files_async, result_items, text_of_message, with_contents
from ._run_notes import as_text

# Among the arguments of `Model.get_response` and `Model.stream_response`.
INPUT_POSITION: int = 1
MOVED_NOTE: str = "(The file is in the next user message.)"


def with_files(message: object, files: Iterable[File]) -> list[Any]:
    """Returns the input of a run: `Runner.run(agent, with_files(ctx.message, ctx.files))`.

    Args:
        message: The user's text. Any other value is given as JSON.
        files: The model gets images, PDFs and text files, and the name, type and size of any other file.
    """
    files = list(files)
    content = parts_of(message_items(message, files), _text, _content) if files else text_of_message(message)
    return [{"role": "user", "content": content}]


def output_with_files(output: object, convert: Callable[[object], Any]) -> list[Json] | None:
    """The parts for a tool's output, if it has files. `convert` is the SDK's conversion of any other output."""
    if not (items := result_items(output)):
        return None
    parts = []
    for item in items:
        converted = [item] if isinstance(item, File) else convert(item)
        parts += converted if isinstance(converted, list) else [converted]
    return parts_of(parts, _text, _content)


def text_or_files(output: object) -> object:
    """What the model gets of an output: its files, and the text of anything else."""
    if isinstance(output, File):
        return output
    return [text_or_files(item) for item in items] if (items := result_items(output)) else str(output)


def described_output(output: object) -> str:
    """The text of an object may hide some of its fields, so only files are given as JSON."""
    return as_text(text_or_files(output)) if result_items(output) else str(output)


async def arguments_for_model(
    model: object, url: object, args: tuple[object, ...], kwargs: dict[str, object]
) -> tuple[tuple[object, ...], dict[str, object]]:
    """The arguments of a model's turn. A model outside the cluster gets the bytes of the files in its input."""
    given = kwargs["input"] if "input" in kwargs else args[INPUT_POSITION]
    if not (ids := placeholders_in(given)):
        return args, kwargs
    if isinstance(model, OpenAIChatCompletionsModel):
        given = _with_files_after_results(given)
    if not is_gateway(url):
        given = with_contents(given, await read_files_async(ids))
    if "input" in kwargs:
        return args, {**kwargs, "input": given}
    return (*args[:INPUT_POSITION], given, *args[INPUT_POSITION + 1 :]), kwargs


def _with_files_after_results(items: Any) -> list[Any]:
    """Chat Completions accept only text in a tool's result, and no message between the results of one turn."""
    converted: list[Any] = []
    for _, group in itertools.groupby(items, _is_result):
        moved: list[Json] = []
        for item in group:
            if _is_result(item) and (files := [part for part in _parts(item) if placeholders_in(part)]):
                moved += [_text(f"(The files of the tool call {item['call_id']}:)"), *files]
                item = {**item, "output": [_text(MOVED_NOTE) if part in files else part for part in _parts(item)]}
            converted.append(item)
        if moved:
            converted.append({"role": "user", "content": moved})
    return converted


def _is_result(item: object) -> bool:
    return isinstance(item, dict) and item.get("type") == "function_call_output"


def _parts(result: Json) -> list[Json]:
    return result["output"] if isinstance(result["output"], list) else []


def _text(text: str) -> Json:
    return {"type": "input_text", "text": text}


def _content(file: File) -> Json:
    if file.media_type.startswith("image/"):
        return {"type": "input_image", "image_url": file.url, "detail": "auto"}
    return {"type": "input_file", "file_data": file.url, "filename": file.name}

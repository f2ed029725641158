"""The DBOS side, with the reader in its process. usage: chat_with_dbos.py CLIENTS SECONDS"""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import os
from collections.abc import Iterator

from chat_workload import Message, choose_tool, find_order, load, mock_provider, reply_tokens, with_local_history
from dbos import DBOS

STREAM: str = "reply"

DBOS(
    config={
        "name": "bench",
        "system_database_url": os.environ["PEER_DATABASE"],
        "enable_otlp": False,
        "log_level": "ERROR",
    }
)
choose = DBOS.step()(choose_tool)
tool = DBOS.step()(find_order)


@DBOS.step()
def reply(messages: list[Message]) -> str:
    text = ""
    for token in reply_tokens(*mock_provider(), messages):
        DBOS.write_stream(STREAM, token)
        text += token
    return text


@DBOS.workflow()
def support(messages: list[Message]) -> str:
    choice = choose(*mock_provider(), messages)
    text: str = reply([*messages, choice, tool(choice)])
    DBOS.close_stream(STREAM)
    return text


def turn(messages: list[Message]) -> Iterator[str]:
    workflow = DBOS.start_workflow(support, messages)
    yield from DBOS.read_stream(workflow.workflow_id, STREAM)
    workflow.get_result()


DBOS.launch()
load(with_local_history(turn))
DBOS.destroy()

"""The binary starts on the data directories that crashes.py has recorded, and mixes no conversations."""

import os
import threading

import amas
import pytest
from crashes import ARCHIVE, REPORTS
from harness import eventually
from servers import Node, execute, running_postgres


@pytest.fixture(scope="module")
def postgres():
    with running_postgres() as server:
        yield server


# The release has overwritten the first two reports of the snapshot. The log still has all of the batch.
@pytest.mark.parametrize(("place", "lost"), [("batch", []), ("load", ["ada", "bo"])])
def test_every_conversation_is_whole_or_marked_as_lost(postgres, tmp_path, place, lost):
    execute("tar", "-xf", ARCHIVE, "-C", tmp_path, place)
    node = Node(os.environ["TEST_AMAS"], tmp_path / place, postgres.new_database(tmp_path / place / "dump.sql"))
    client = amas.Client(node.url, node.key)
    worker = amas.Worker("chat", url=node.url, token=node.key)

    @worker.agent(conversation=True, child_task_types=["job"])
    def chat(context):
        context.history.append(context.message)
        return list(context.history)

    with node.running():
        threading.Thread(target=worker.run, daemon=True).start()
        try:
            for key, report in REPORTS[place].items():
                conversation = client.conversation("chat", key)
                if key in lost:
                    with pytest.raises(amas.TaskFailed, match="accept-loss"):
                        conversation.ask("refused", timeout=60)
                    conversation.accept_loss()
                reports = [] if key in lost else [report]
                assert conversation.ask("next", timeout=60) == [f"order of {key}", *reports, "next"]
        finally:
            worker.stop()
        eventually(lambda: node.api("GET", "/cluster")["machine_version"] > 13, "the newest version")

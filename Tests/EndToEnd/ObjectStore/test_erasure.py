"""Deleting a conversation or a task leaves neither the bytes nor the names of its files."""

import base64
import secrets

import pytest
from harness import NODES, eventually, execute, unique
from harness.files import pdf, photo, read_file
from probes import expire_now


class Evidence:
    """A scan that a user sends, and a letter that the agent creates. Their names and contents are unique."""

    def __init__(self, is_turn):
        self.is_turn = is_turn
        self.scan_name, self.letter_name = unique("passport") + ".png", unique("letter") + ".pdf"
        self.scan = photo(1_500_000)
        self.letter_text = secrets.token_hex(24)

    def agent(self, ctx):
        """Puts the references wherever a value is stored."""
        scan = ctx.step("scan", lambda: ctx.files[0])
        letter = ctx.step("letter", lambda: ctx.create_file(pdf(self.letter_text), name=self.letter_name))
        ctx.emit({"files": [scan, letter]})
        if self.is_turn:
            ctx.state["scan"] = scan
            ctx.history.append({"scan": scan, "letter": letter})
        return letter

    def found_in(self, stored):
        """The names and samples of the bytes that occur as they are, as hexadecimal digits or as Base64."""
        names = [self.scan_name.encode(), self.letter_name.encode()]
        samples = [*names, self.letter_text.encode(), self.scan[3000:3048], self.scan[-3048:-3000]]

        def forms(sample):
            shifted = [base64.b64encode(sample[start:])[:-4] for start in range(3)]
            return [sample, sample.hex().encode(), *shifted]

        return [sample for sample in samples if any(form in stored for form in forms(sample))]


def attachments(cluster):
    return set(cluster.psql("-c", "SELECT file_id FROM files WHERE kind = 'attachment'").split())


def dump(cluster):
    return execute("pg_dump", cluster.variables["AMAS_PG"]).encode()


@pytest.mark.parametrize("owner", ["conversation", "task"])
def test_nothing_of_the_files_is_left(cluster, store, client, serve, tmp_path, owner):
    evidence = Evidence(is_turn=owner == "conversation")
    scan = tmp_path / evidence.scan_name
    scan.write_bytes(evidence.scan)
    earlier = attachments(cluster)
    if evidence.is_turn:
        agent = serve(evidence.agent, conversation=True)
        task = client.conversation(agent, "visitor").send("My passport", files=[scan])
        path = f"/agents/{agent}/conversations/visitor"
    else:
        task = client.submit(serve(evidence.agent), files=[scan])
        path = f"/tasks/{task.id}"
    letter = client.wait(task.id, timeout=60).data
    assert all(read_file(cluster, letter.id, url=cluster.node_url(node)) == pdf(evidence.letter_text) for node in NODES)

    rows = attachments(cluster) - earlier
    objects = {name: size for row in rows for name, size in store.objects(row).items()}
    assert sum(objects.values()) >= len(evidence.scan)
    assert not evidence.found_in(b"".join(map(store.read, objects))), "the bucket has unencrypted bytes"
    # The search can find what is there: the result has the letter's name.
    eventually(lambda: evidence.letter_name.encode() in evidence.found_in(dump(cluster)), "the result", interval=0.5)

    cluster.api("DELETE", path)
    eventually(lambda: read_file(cluster, letter.id) == 404, "the file to be gone")

    def are_deleted():
        expire_now(cluster)
        return not attachments(cluster) & rows and not objects.keys() & store.objects("").keys()

    eventually(are_deleted, "the rows and the objects to be deleted", 120, interval=0.5)
    eventually(lambda: not evidence.found_in(dump(cluster)), "a dump without the files", interval=1)
    names = list(store.objects(""))
    assert not evidence.found_in(" ".join(names).encode() + b"".join(map(store.read, names)))

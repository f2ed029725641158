"""Files count against the quota of their owner, as large values do."""

import os

from harness import eventually
from harness.files import read_file, send_file, store_file
from members import catch_up
from test_quotas import quota

CONTENT = os.urandom(1_500_000)


def test_files_count_once_until_their_conversation_is_deleted(cluster, alice, outsider):
    path = f"/agents/{alice.agent(conversation=True)}/conversations/key"
    file = store_file(cluster, f"{path}/files", "scan.bin", CONTENT, alice.token)
    used = quota(alice, "files")["used"]
    assert len(CONTENT) <= used < 1.01 * len(CONTENT)
    assert store_file(cluster, f"{path}/files", "scan.bin", CONTENT, alice.token) == file
    alice.api("POST", f"{path}/messages", {"value": "", "files": [file]})
    assert (quota(alice, "files")["used"], quota(outsider, "files")["used"]) == (used, 0)

    # A visitor's files count for the user who has created the token.
    name = {"agent": path.split("/")[2], "key": "key"}
    token = alice.api("POST", "/auth/conversation-tokens", name | {"file_megabytes": 2})["token"]
    catch_up(cluster)
    store_file(cluster, f"{path}/files", "second.bin", CONTENT, token)
    assert quota(alice, "files")["used"] >= 2 * len(CONTENT)
    assert send_file(cluster, f"{path}/files", "third.bin", CONTENT, token).status == 413

    alice.api("DELETE", path)
    eventually(lambda: quota(alice, "files")["used"] == 0, "a free quota")
    assert read_file(cluster, file["id"], alice.token) == 404


def test_a_full_quota_refuses_only_its_user(cluster, alice, outsider):
    store_file(cluster, "/files", "first.bin", b"kept", alice.token)
    filler = alice.api("POST", "/uploads?name=filler", b"x")["upload_id"]
    row = quota(alice, "files")
    cluster.psql("-c", f"UPDATE files SET bytes = {row['limit'] - 1000} WHERE file_id = '{filler}'")
    used = quota(alice, "files")["used"]
    refusal = send_file(cluster, "/files", "second.bin", CONTENT[:2000], alice.token)
    assert refusal.status == 413 and "quota" in refusal.text
    assert quota(alice, "files")["used"] == used
    store_file(cluster, "/files", "second.bin", CONTENT[:2000], outsider.token)
    alice.api("DELETE", f"/uploads/{filler}")
    store_file(cluster, "/files", "second.bin", CONTENT[:2000], alice.token)

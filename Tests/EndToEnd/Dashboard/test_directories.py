"""The files that a checkpoint has changed, and the download of its directory."""

import subprocess

from harness import packs, unique
from harness.browser import log_in
from playwright.sync_api import expect
from test_rendering import check, open_timeline

HOSTILE_PATH = "<img src=x onerror=alert(1)>"


def test_the_directory_of_a_checkpoint_is_downloaded_as_one_archive(page, cluster, tmp_path):
    agent = unique("coder")
    cluster.api("POST", "/agents", {"name": agent, "queue": agent})
    task_id = cluster.api("POST", "/tasks", {"title": "t", "task_type": agent})["task_id"]
    claim = {"queues": [agent], "worker": agent, "lease_seconds": 600, "protocol": 2}
    lease = cluster.api("POST", "/work/claim", claim)["jobs"][0]["lease"]
    target = f"/api/v1/work/create_file?name=directory-{task_id}.tar.gz&media_type={packs.MEDIA_TYPE}"
    ids = []
    for name, data in ("clone", packs.pack(packs.FIRST)), ("edit", packs.pack(packs.SECOND, packs.DELETED)):
        ids.append(cluster.send("POST", target, data, headers={"X-Amas-Lease": lease}).json["id"])
        directory = {"packs": ids, "changed": [HOSTILE_PATH], "changed_count": 7}
        cluster.api("POST", "/work/checkpoint", {"lease": lease, "name": name, "value": None, "directory": directory})

    log_in(page, f"/ui/tasks/{task_id}")
    expect(page.locator(".entry").filter(has_text="edit")).to_be_visible()
    open_timeline(page)
    expect(page.get_by_text(HOSTILE_PATH)).to_have_count(2)
    expect(page.get_by_text("6 not listed")).to_have_count(2)
    assert check(page, "directory") == []
    page.screenshot(path=tmp_path / "directory.png", full_page=True)
    for name, expected in ("clone", packs.FIRST), ("edit", packs.BOTH):
        with page.expect_download() as started:
            page.locator(".entry").filter(has_text=name).get_by_role("button", name="Download the directory").click()
        target = tmp_path / name
        target.mkdir()
        subprocess.run(["tar", "-xpf", started.value.path(), "-C", target], check=True, capture_output=True)
        assert [path.name for path in target.iterdir()] == ["files"]
        assert packs.tree(target / "files") == expected

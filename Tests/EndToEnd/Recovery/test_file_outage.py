"""A model call that names a file waits while the file store is down."""

import base64
from concurrent.futures import ThreadPoolExecutor, wait

from harness.files import create_file
from harness.replica import stopped_postgres
from recovery import Agent


def test_a_model_call_with_a_file_outlasts_an_outage(cluster):
    cluster.simulate("groq")
    lease = Agent(cluster, "node1").start()["lease"]
    file = create_file(cluster, lease, "note.txt", b"The bag is damaged.")
    url = "data:text/plain;base64," + base64.b64encode(f"amas-file://{file['id']}".encode()).decode()
    body = {"model": "groq", "messages": [{"role": "user", "content": [{"type": "file", "file": {"file_data": url}}]}]}
    with ThreadPoolExecutor(1) as pool:
        with stopped_postgres(cluster):
            call = pool.submit(cluster.send, "POST", "/v1/chat/completions", body, lease)
            assert cluster.send("GET", f"/api/v1/files/{file['id']}").status == 503
            assert not wait([call], timeout=1).done
        assert call.result().status == 200

"""A node bounds the memory of the large values that it receives and returns."""

import contextlib
import socket
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from support import TIMEOUT

LARGE = "x" * (2 << 20)


@contextlib.contextmanager
def stalled_upload(cluster, url):
    """The node invites a body once it has reserved the memory."""
    address = urlsplit(url)
    with socket.create_connection((address.hostname, address.port), TIMEOUT) as connection:
        connection.sendall(
            f"POST /api/v1/work/checkpoint HTTP/1.1\r\nHost: {address.netloc}\r\nExpect: 100-continue\r\n"
            f"Authorization: Bearer {cluster.key}\r\nContent-Length: {32 << 20}\r\n\r\n".encode()
        )
        yield int(connection.recv(1024).split()[1])


def test_large_values_wait_for_memory_and_small_ones_do_not(cluster, queue):
    url = cluster.node_url("node1")
    queue.submit()
    job = queue.job(None)
    queue.work("checkpoint", job, name="large", value=LARGE)

    def work(route, **fields):
        return cluster.send("POST", f"/api/v1/work/{route}", {"lease": job["lease"], **fields}, url=url)

    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
        assert [stack.enter_context(stalled_upload(cluster, url)) for _ in range(4)] == [100] * 4
        download = pool.submit(work, "value", name="large")
        assert stack.enter_context(stalled_upload(cluster, url)) == 503
        assert download.result().status == 503
        assert work("checkpoint", name="small", value=1).status == 200
    assert work("value", name="large").text == f'"{LARGE}"'

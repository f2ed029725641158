"""Servers that accept connections but cannot be a cache."""

import contextlib
import os
from pathlib import Path

import pytest
from harness import Failure, eventually, execute, free_port_range, is_listening, running_cluster, running_server


@pytest.fixture(scope="module")
def cluster():
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), "--nodes", "1") as running:
        yield running


@contextlib.contextmanager
def redis(directory, port, *options):
    configuration = directory / f"{port}.conf"
    configuration.write_text(f'bind 127.0.0.1\nport {port}\ndir "{directory}"\n')
    with running_server(["redis-server", configuration, *map(str, options)], lambda: is_listening(port)):
        yield lambda *words: execute("redis-cli", "-e", "-h", "127.0.0.1", "-p", str(port), *map(str, words))


def connect(cluster, url):
    (cluster.data / "redis.url").write_text(url)
    cluster.script("kill", "node1", "KILL")
    cluster.script("start", "node1")


def await_health(cluster, status, text):
    def matches():
        health = cluster.send("GET", "/api/v1/health", url=cluster.node_url("node1")).require_success("health").json
        (cache,) = (component for component in health["components"] if component["name"] == "cache")
        return cache["status"] == status and text in cache["detail"]

    eventually(matches, f"the cache to be {status}: {text}", 30, ignoring=(Failure,))


def test_a_sentinel(cluster, tmp_path):
    port = free_port_range()
    with redis(tmp_path, port, "--sentinel"):
        connect(cluster, f"redis://127.0.0.1:{port}")
        await_health(cluster, "degraded", "Sentinel")


def test_cluster_mode_works_only_if_the_server_has_all_slots(cluster, tmp_path):
    port = free_port_range()
    options = ["--cluster-enabled", "yes", "--cluster-port", port + 1, "--cluster-require-full-coverage", "no"]
    with redis(tmp_path, port, *options) as command:
        command("CLUSTER", "ADDSLOTSRANGE", 0, 8191)
        connect(cluster, f"redis://127.0.0.1:{port}")
        await_health(cluster, "degraded", "cluster mode")
        command("CLUSTER", "ADDSLOTSRANGE", 8192, 16383)
        await_health(cluster, "ok", "memory and Redis")


def test_a_server_that_requires_a_client_certificate(cluster, tmp_path, monkeypatch):
    port = free_port_range()
    certificate, key = tmp_path / "server.pem", tmp_path / "server.key"
    subject = ["-subj", "/O=test", "-addext", "subjectAltName=IP:127.0.0.1"]
    execute("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", *subject, "-keyout", key, "-out", certificate)
    files = ["--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", certificate]
    monkeypatch.setitem(cluster.environment, "AMAS_REDIS_CA_FILE", str(certificate))
    with redis(tmp_path, port, "--tls-port", port + 1, *files):
        connect(cluster, f"rediss://127.0.0.1:{port + 1}")
        await_health(cluster, "degraded", "tls-auth-clients")

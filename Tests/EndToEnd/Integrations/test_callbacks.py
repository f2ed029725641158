"""Completion webhooks."""

import base64

import standardwebhooks
from client import eventually
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from harness import unique
from mocks.n8n import signing_secret
from mocks.server import Response
from mocks.site import Site


def callback(amas, task_id):
    path = f"/tasks/{task_id}/callbacks"
    (delivery,) = eventually(lambda: amas.api("GET", path)["deliveries"], "the callback")
    return delivery


def test_a_callback_is_signed_with_the_secret_and_retried_with_the_same_id(amas, start):
    site, name, secret = start(Site), unique("callback-"), signing_secret()
    site.fail("POST /callback", Response(404))
    amas.cli("secrets", "set", name, "--host", site.url, stdin=secret)
    task_id = amas.submit("Report back", callback_url=f"{site.url}/callback", callback_secret=name)
    delivery = amas.outcome(callback(amas, task_id))
    assert [exchange["status"] for exchange in delivery["exchanges"]] == [404, 204]
    assert len({request.headers["webhook-id"] for request in site.requests}) == 1
    for request in site.requests:
        event = standardwebhooks.Webhook(secret).verify(request.body, dict(request.headers))
        assert (event["type"], event["data"]["task_id"]) == ("task.completed", task_id)
        assert event["data"]["summary"] == amas.task(task_id)["summary"]


def test_a_callback_without_a_secret_is_signed_with_the_published_key(amas, start):
    site = start(Site)
    task_id = amas.submit("Never mind", callback_url=f"{site.url}/callback", auto_execute=False)
    amas.api("POST", f"/tasks/{task_id}/cancel")
    amas.outcome(callback(amas, task_id))
    (request,), (key,) = site.requests, amas.api("GET", "/callback-keys")["keys"]
    version, signature = request.headers["webhook-signature"].split(",")
    signed = f"{request.headers['webhook-id']}.{request.headers['webhook-timestamp']}.".encode() + request.body
    public_key = Ed25519PublicKey.from_public_bytes(base64.b64decode(key.removeprefix("whpk_")))
    public_key.verify(base64.b64decode(signature), signed)
    assert (version, request.json["type"]) == ("v1a", "task.cancelled")


def test_410_ends_the_callback_of_a_failed_task(amas, start):
    site = start(Site)
    site.fail("POST /callback", Response(410))
    task_id = amas.submit("Missing", target=f"{site.url}/gone.zip", max_attempts=1, callback_url=f"{site.url}/callback")
    amas.outcome(callback(amas, task_id), "failed")
    (request,) = site.received("POST /callback")
    assert request.json["type"] == "task.failed" and request.json["data"]["error"]

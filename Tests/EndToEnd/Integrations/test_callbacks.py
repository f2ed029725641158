"""Completion webhooks."""

import base64
import hashlib
import secrets
from datetime import datetime

import pytest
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


def cancelled(amas, url, **fields):
    task_id = amas.submit("Never mind", callback_url=url, auto_execute=False, **fields)
    amas.api("POST", f"/tasks/{task_id}/cancel")
    return callback(amas, task_id)


def signed_with(amas, site, secret):
    name = unique("callback-")
    amas.cli("secrets", "set", name, "--host", site.url, stdin=secret)
    amas.outcome(cancelled(amas, f"{site.url}/callback", callback_secret=name))
    return site.requests[0]


def verify_with_key(request, site, key):
    endpoint_id = hashlib.sha256(f"{site.url}/callback".encode()).hexdigest()
    standardwebhooks.WebhookAsymmetric(endpoint_id, [key]).verify(request.body, dict(request.headers))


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
    amas.outcome(cancelled(amas, f"{site.url}/callback?job=7"))
    (request,), (key,) = site.requests, amas.api("GET", "/callback-keys")["keys"]
    version, signature = request.headers["webhook-signature"].split()[0].split(",")
    signed = f"{request.headers['webhook-id']}.{request.headers['webhook-timestamp']}.".encode() + request.body
    public_key = Ed25519PublicKey.from_public_bytes(base64.b64decode(key.removeprefix("whpk_")))
    public_key.verify(base64.b64decode(signature), signed)
    assert (version, request.json["type"]) == ("v1a", "task.cancelled")
    verify_with_key(request, site, key)


@pytest.mark.parametrize(
    "secret", ["ab+/" * 10 + "abc=", "whsec_" + "abcd" * 8 + "ab", "0f" * 32, "url-safe_text, or not", "abcdef==ghij"]
)
def test_the_library_verifies_every_form_of_a_secret(amas, start, secret):
    request = signed_with(amas, start(Site), secret)
    for key in (secret, secret.encode()):
        standardwebhooks.Webhook(key).verify(request.body, dict(request.headers))


def test_a_private_key_as_the_secret_signs_asymmetrically(amas, start):
    site, key = start(Site), "whsk_" + base64.b64encode(secrets.token_bytes(32)).decode()
    verify_with_key(signed_with(amas, site, key), site, standardwebhooks.WebhookAsymmetricSigner(key).public_key())


def test_retry_after_delays_only_its_own_callback(amas, start):
    site = start(Site)
    site.fail("POST /callback", Response(503, None, {"Retry-After": "600"}))
    delayed = cancelled(amas, f"{site.url}/callback")
    eventually(lambda: amas.delivery(delayed)["error"], "the first attempt")
    assert datetime.fromisoformat(amas.delivery(delayed)["next_attempt_at"]).timestamp() >= site.requests[0].time + 599
    amas.outcome(cancelled(amas, f"{site.url}/callback"))


def test_retries_of_rejected_callbacks_do_not_open_the_breaker(amas, start):
    site = start(Site)
    deliveries = []
    for number in range(3):
        site.fail(f"POST /gone{number}", Response(404))
        site.fail(f"POST /gone{number}", Response(404, None, {"Retry-After": "600"}))
        deliveries.append(cancelled(amas, f"{site.url}/gone{number}"))
    eventually(lambda: all(len(amas.delivery(item)["exchanges"]) == 2 for item in deliveries), "six failures")
    metrics = amas.cluster.send("GET", "/metrics", url=amas.url(amas.leader())).text
    assert "amas_integration_breakers_open 0" in metrics


def test_410_ends_the_callback_of_a_failed_task(amas, start):
    site = start(Site)
    site.fail("POST /callback", Response(410))
    task_id = amas.submit("Missing", target=f"{site.url}/gone.zip", max_attempts=1, callback_url=f"{site.url}/callback")
    amas.outcome(callback(amas, task_id), "failed")
    (request,) = site.received("POST /callback")
    assert request.json["type"] == "task.failed" and request.json["data"]["error"]

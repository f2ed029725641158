"""Webhooks as each platform sends them, signed by its SDK where there is one."""

import hmac
import json
import time
import uuid
from dataclasses import dataclass
from datetime import UTC, datetime
from xml.sax.saxutils import escape

import standardwebhooks
from client import Amas
from githubkit.webhooks import sign
from harness import Reply, send
from mocks.salesforce import ORGANIZATION
from slack_sdk.signature import SignatureVerifier

JSON = {"Content-Type": "application/json"}


@dataclass
class Webhook:
    body: bytes
    headers: dict[str, str]
    query: str = ""

    def send(self, amas: Amas, integration: dict, node: str | None = None) -> Reply:
        path = f"/api/v1/integrations/webhooks/{integration['platform']}?integration={integration['integration_id']}"
        assert integration["webhook_url"].endswith(path)
        reply = send("POST", amas.url(node) + path + self.query, self.body, self.headers)
        amas.outputs.append(reply.text)
        return reply

    def deliver(self, amas: Amas, integration: dict, node: str | None = None) -> Reply:
        reply = self.send(amas, integration, node)
        assert reply.status == 200, reply
        return reply


def github(secret: str, event: str, payload: dict) -> Webhook:
    body = json.dumps(payload).encode()
    headers = {"X-GitHub-Event": event, "X-GitHub-Delivery": str(uuid.uuid4())}
    return Webhook(body, {**JSON, **headers, "X-Hub-Signature-256": sign(secret, body)})


def slack(secret: str, payload: dict | str, age: int = 0) -> Webhook:
    """A string is a form."""
    body, timestamp = payload if isinstance(payload, str) else json.dumps(payload), str(int(time.time()) - age)
    kind = {"Content-Type": "application/x-www-form-urlencoded"} if isinstance(payload, str) else JSON
    signature = SignatureVerifier(secret).generate_signature(timestamp=timestamp, body=body)
    return Webhook(body.encode(), {**kind, "X-Slack-Request-Timestamp": timestamp, "X-Slack-Signature": signature})


def n8n(secret: str, payload: dict, age: int = 0) -> Webhook:
    body, identifier, timestamp = json.dumps(payload), str(uuid.uuid4()), int(time.time()) - age
    signature = standardwebhooks.Webhook(secret).sign(identifier, datetime.fromtimestamp(timestamp, UTC), body)
    headers = {"webhook-id": identifier, "webhook-timestamp": str(timestamp), "webhook-signature": signature}
    return Webhook(body.encode(), {**JSON, **headers})


def notion(secret: str, payload: dict) -> Webhook:
    body = json.dumps(payload).encode()
    return Webhook(body, {**JSON, "X-Notion-Signature": "sha256=" + hmac.digest(secret.encode(), body, "sha256").hex()})


def jira(secret: str, payload: dict) -> Webhook:
    body = json.dumps(payload).encode()
    signature = "sha256=" + hmac.digest(secret.encode(), body, "sha256").hex()
    return Webhook(body, {**JSON, "X-Atlassian-Webhook-Identifier": str(uuid.uuid4()), "X-Hub-Signature": signature})


def salesforce(secret: str, *leads: dict[str, str], organization: str = ORGANIZATION) -> Webhook:
    notifications = "".join(
        f'<Notification><Id>04l{uuid.uuid4().hex[:15]}</Id><sObject xsi:type="sf:Lead" '
        'xmlns:sf="urn:sobject.enterprise.soap.sforce.com">'
        + "".join(f"<sf:{name}>{escape(value)}</sf:{name}>" for name, value in lead.items())
        + "</sObject></Notification>"
        for lead in leads
    )
    body = (
        '<?xml version="1.0" encoding="UTF-8"?><soapenv:Envelope '
        'xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/" '
        'xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"><soapenv:Body>'
        f'<notifications xmlns="http://soap.sforce.com/2005/09/outbound"><OrganizationId>{organization}'
        '</OrganizationId><ActionId>04k5g000000AbCdAAK</ActionId><SessionId xsi:nil="true"/>'
        f"{notifications}</notifications></soapenv:Body></soapenv:Envelope>"
    )
    return Webhook(body.encode(), {"Content-Type": "text/xml; charset=utf-8"}, f"&token={secret}")


def issue_opened(title: str, body: str = "", sender: str = "ada") -> dict:
    issue = {"number": 1, "title": title, "body": body, "state": "open", "labels": [], "user": {"login": sender}}
    return {"action": "opened", "issue": issue, "repository": {"full_name": "acme/shop"}, "sender": {"login": sender}}


def pull_request(action: str, base: str, head: str) -> dict:
    shop, ada = {"full_name": "acme/shop", "clone_url": "http://elsewhere.invalid/shop.git"}, {"login": "ada"}
    ends = {"base": {"sha": base, "ref": "main", "repo": shop}, "head": {"sha": head, "ref": "topic", "repo": shop}}
    pull = {"number": 7, "title": "Add a calculator", "state": "open", "draft": False, "user": ada, **ends}
    return {"action": action, "number": 7, "pull_request": pull, "repository": shop, "sender": ada}


def mention(text: str, user: str = "U222") -> dict:
    event = {"type": "app_mention", "text": text, "user": user, "channel": "C111", "ts": f"{time.time():.6f}"}
    return {"type": "event_callback", "team_id": "T111", "event_id": f"Ev{uuid.uuid4().hex}", "event": event}


def page_created(workspace: str, author: str = "person") -> dict:
    ids = {name: str(uuid.uuid4()) for name in ("id", "workspace_id", "subscription_id", "integration_id")}
    page, parent, user = ({"id": str(uuid.uuid4()), "type": kind} for kind in ("page", "page", author))
    event = {"type": "page.created", "entity": page, "data": {"parent": parent}, "authors": [user]}
    envelope = {"timestamp": datetime.now(UTC).isoformat(), "attempt_number": 1, "api_version": "2026-03-11"}
    return {**ids, **event, **envelope, "workspace_name": workspace}


def issue_created(summary: str, labels: tuple[str, ...] = (), user: str = "ada-account") -> dict:
    fields = {"summary": summary, "labels": labels, "project": {"key": "SEC"}, "status": {"name": "To Do"}}
    issue = {"id": "10001", "key": "SEC-1", "fields": fields}
    envelope = {"timestamp": int(time.time() * 1000), "user": {"accountId": user}}
    return {"webhookEvent": "jira:issue_created", "issue": issue, **envelope}

"""Salesforce's REST API. There is no public schema, so this checks the standard fields and the SOQL grammar."""

import re
import time
from datetime import UTC, date, datetime

import jwt

from . import keys
from .oauth import TokenFamily
from .server import Mock, Request, Response, credential, route

API = "/services/data/v68.0"
ORGANIZATION, MARKER = "00D5g000004AbCdEAK", "AMAS_Marker__c"
PREFIXES = {"Lead": "00Q", "Opportunity": "006", "Task": "00T"}
REQUIRED = {"Lead": {"LastName", "Company"}, "Opportunity": {"Name", "StageName", "CloseDate"}, "Task": set()}
LEAD = {"LastName": 80, "FirstName": 40, "Company": 255, "Title": 128, "Email": 80, "Phone": 40, "Website": 255}
LENGTHS = {
    "Lead": {**LEAD, "Status": 255, "LeadSource": 255, "Description": 32000},
    "Opportunity": {"Name": 120, "StageName": 255, "CloseDate": 10, "AccountId": 18, "Description": 32000},
    "Task": {"Subject": 255, "WhoId": 18, "WhatId": 18, "Status": 255, "ActivityDate": 10, "Description": 32000},
}
CONDITION = r"""(\w+) ?(=|>=|>) ?('(?:[^'\\\n\r]|\\[nrtbf"'\\])*'|\d{4}-[\d:.TZ+-]+)"""
QUERY = (
    r"SELECT (?P<fields>[\w, ]+?) FROM (?P<kind>\w+) "
    rf"WHERE (?P<where>{CONDITION}(?: AND {CONDITION})*)(?: ORDER BY \w+(?: ASC| DESC)?)?(?: LIMIT \d+)?"
)


def error(status: int, code: str) -> Response:
    return Response(status, [{"errorCode": code, "message": code.lower().replace("_", " "), "fields": []}])


def holds(record: dict, name: str, operator: str, literal: str) -> bool:
    assert name != "Description", "a long text cannot be filtered"
    if operator != "=":
        return datetime.fromisoformat(record[name]) >= datetime.fromisoformat(literal)
    escapes = {"n": "\n", "r": "\r", "t": "\t", "b": "\b", "f": "\f"}
    return record.get(name) == re.sub(r"\\(.)", lambda match: escapes.get(match[1], match[1]), literal[1:-1])


class Salesforce(Mock):
    platform = "salesforce"

    def __init__(self) -> None:
        super().__init__()
        self.webhook_secret, self.oauth = credential(), TokenFamily()
        self.records: dict[str, list[dict]] = {kind: [] for kind in PREFIXES}
        self.config = {"base_url": self.url, "token_url": f"{self.url}/services/oauth2/token"}
        self.config["organization_id"] = ORGANIZATION[:15]
        self.credentials = {"client_id": self.oauth.client_id, "client_secret": self.oauth.client_secret}
        self.credentials["webhook_secret"] = self.webhook_secret

    def add(self, kind: str, **fields: object) -> str:
        assert REQUIRED[kind] <= set(fields)
        identifier = f"{PREFIXES[kind]}5g{len(self.records[kind]):010}AAA"
        created = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.000+0000")
        self.records[kind].append({"Id": identifier, "CreatedDate": created, **fields})
        return identifier

    def authorize(self, request: Request) -> Response | None:
        known = request.path == "/services/oauth2/token" or request.bearer in self.oauth.access_tokens
        return None if known else error(401, "INVALID_SESSION_ID")

    def fields(self, request: Request, kind: str) -> dict:
        for name, value in request.json.items():
            assert len(value) <= LENGTHS[kind][name], f"{name} is too long"
            assert not name.endswith("Date") or date.fromisoformat(value)
        # Salesforce trims text, and a single-line field has no line breaks.
        return {
            n: v.strip() if n == "Description" else re.sub("\r?\n", " ", v).strip() for n, v in request.json.items()
        }

    @route("POST", "/services/oauth2/token")
    def log_in(self, request: Request) -> Response | dict:
        assert request.headers.get_content_type() == "application/x-www-form-urlencoded"
        grant = request.arguments["grant_type"]
        if grant == "refresh_token":
            return self.oauth.refresh(request, instance_url=self.url)
        if grant == "client_credentials":
            self.oauth.check_client(request)
        else:
            assert grant == "urn:ietf:params:oauth:grant-type:jwt-bearer"
            expected = {"audience": "https://login.salesforce.com", "issuer": self.oauth.client_id}
            claims = jwt.decode(credential(request.arguments["assertion"]), keys.PUBLIC_KEY, ["RS256"], **expected)
            assert claims["sub"] == "bot@acme.example" and claims["exp"] <= time.time() + 181
        return {"access_token": self.oauth.issue(), "instance_url": self.url, "token_type": "Bearer"}

    @route("GET", f"{API}/?")
    def resources(self, request: Request) -> dict:
        return {name: f"{API}/{name}" for name in ("sobjects", "query", "limits")}

    @route("POST", rf"{API}/sobjects/(\w+)/?")
    def create(self, request: Request, kind: str) -> Response:
        return Response(201, {"id": self.add(kind, **self.fields(request, kind)), "success": True, "errors": []})

    @route("PATCH", rf"{API}/sobjects/(\w+)/(\w+)")
    def update(self, request: Request, kind: str, identifier: str) -> Response:
        for record in self.records[kind]:
            if record["Id"] == identifier:
                record |= self.fields(request, kind)
                return Response(204)
        return error(404, "NOT_FOUND")

    @route("PATCH", rf"{API}/sobjects/(\w+)/{MARKER}/(\w{{1,32}})")
    def upsert(self, request: Request, kind: str, marker: str) -> Response:
        for record in self.records[kind]:
            if record.get(MARKER) == marker:
                record |= self.fields(request, kind)
                return Response(200, {"id": record["Id"], "success": True, "errors": [], "created": False})
        identifier = self.add(kind, **self.fields(request, kind), **{MARKER: marker})
        return Response(201, {"id": identifier, "success": True, "errors": [], "created": True})

    @route("GET", f"{API}/query/?")
    def query(self, request: Request) -> dict:
        query = re.fullmatch(QUERY, request.query["q"])
        assert query, "malformed SOQL"
        conditions, names = re.findall(CONDITION, query["where"]), re.findall(r"\w+", query["fields"])
        found = [record for record in self.records[query["kind"]] if all(holds(record, *each) for each in conditions)]
        records = [{name: record.get(name) for name in names} for record in found]
        return {"totalSize": len(records), "done": True, "records": records}

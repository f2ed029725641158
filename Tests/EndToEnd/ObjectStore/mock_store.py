"""A bucket in memory with scripted faults. It checks signatures with botocore, and checksums as Object Lock does."""

import base64
import hashlib
import re
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials


def error_document(code, more=""):
    return f'<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>{code}</Code>{more}</Error>'.encode()


def respond(status, body=b"", headers=None):
    return lambda request: request.reply(status, body, headers)


def error(status, code):
    return respond(status, error_document(code))


def disconnect(request):
    request.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n")


def hang(request):
    """Returns when the client gives up."""
    request.rfile.read(1)


class MockStore(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects = {}
        self.credentials = Credentials("first", "made-up-secret", "made-up-token")
        self.region = "us-east-1"
        self.reset()

    def reset(self):
        # These two apply to the objects of uploads, and not to probes.
        self.faults = {"PUT": [], "GET": [], "DELETE": []}
        self.methods = []
        # The response to a deletion, by the object's content.
        self.protections = {}
        # The response to every request.
        self.outage = None
        self.wrong_region = None
        self.is_encrypted = False
        self.keeps_writes = True


class Request(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, body=b"", headers=None):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **(headers or {})}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    def refusal(self):
        store = self.server
        pattern = r"/([^/]+)/s3/aws4_request, SignedHeaders=(.+), Signature=(.+)"
        region, names, signature = re.search(pattern, self.headers["Authorization"]).groups()
        if region != store.region:
            return store.wrong_region or error(400, "AuthorizationHeaderMalformed")
        headers = {name: self.headers[name] for name in names.split(";")}
        if headers.get("x-amz-security-token") != store.credentials.token:
            return error(400, "InvalidToken")
        request = AWSRequest(self.command, store.url + self.path, headers)
        request.context["timestamp"] = headers["x-amz-date"]
        signer = S3SigV4Auth(store.credentials, "s3", region)
        if signature != signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request):
            return error(403, "SignatureDoesNotMatch")
        checksum = base64.b64encode(hashlib.md5(self.body).digest()).decode()
        if self.command == "PUT" and headers.get("content-md5") != checksum:
            return error(400, "InvalidRequest")
        return None

    def scripted_fault(self):
        if "upload_" not in self.path:
            return None
        self.server.methods.append(self.command)
        faults = self.server.faults[self.command]
        return faults.pop(0) if faults else None

    def operation(self):
        store = self.server
        stored = store.objects.get(self.path)
        if self.command == "GET":
            return error(404, "NoSuchKey") if stored is None else respond(200, stored)
        if self.command == "PUT":
            if store.keeps_writes:
                store.objects[self.path] = self.body
            tag = "0" * 32 if store.is_encrypted else hashlib.md5(self.body).hexdigest()
            return respond(200, headers={"ETag": f'"{tag}"'})
        if stored in store.protections:
            return store.protections[stored]
        store.objects.pop(self.path, None)
        return respond(204)

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = self.server.outage or self.scripted_fault() or self.refusal() or self.operation()
        response(self)

    do_GET = do_PUT = do_DELETE = serve

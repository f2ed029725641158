"""The part of Open Policy Agent's REST API that gives a decision, over a real evaluator of Rego.

usage: policy_agent.py PORT POLICY_FILE
"""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import regopy

from lifetime import end_with_parent

port, policy = int(sys.argv[1]), open(sys.argv[2]).read()
evaluator = regopy.Interpreter()
evaluator.add_module("policy", policy)
lock = threading.Lock()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Otherwise each body waits 40 ms for the acknowledgement of its headers.
    disable_nagle_algorithm = True

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        rule = self.path.removeprefix("/v1/").replace("/", ".")
        with lock:
            evaluator.set_input_term(json.dumps(body["input"]))
            # What is false would be undefined without a name.
            answer = str(evaluator.query(f"decision := {rule}"))
        result = {} if answer == "undefined" else {"result": json.loads(answer)["bindings"]["decision"]}
        reply = json.dumps(result).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_):
        pass


end_with_parent()
ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()

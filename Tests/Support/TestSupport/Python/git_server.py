"""usage: git_server.py PORT DIRECTORY

Serves the files in DIRECTORY, and its repositories through git's own `git http-backend`.

  /private/PATH   needs the token `the-token`
  /moved/PATH     redirects to /PATH
  DIRECTORY/hold  while this file exists, a request for /held/PATH creates DIRECTORY/waiting and waits
"""

import base64
import os
import subprocess
import sys
import time
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from lifetime import end_with_parent

ROOT = Path(sys.argv[2])
ACCEPTED = {"Bearer the-token", "Basic " + base64.b64encode(b"x-access-token:the-token").decode()}


class Handler(SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        prefix, _, rest = self.path[1:].partition("/")
        if prefix == "moved":
            return self.reply(302, [f"Location: /{rest}"])
        if prefix == "private" and self.headers["Authorization"] not in ACCEPTED:
            return self.reply(401, ['WWW-Authenticate: Basic realm="git"'])
        while prefix == "held" and (ROOT / "hold").exists():
            (ROOT / "waiting").touch()
            time.sleep(0.02)
        if prefix in ("private", "held"):
            self.path = f"/{rest}"
        if ".git/" not in self.path:
            return super().do_GET()
        path, _, query = self.path.partition("?")
        variables = {
            "PATH": os.environ["PATH"],
            "GIT_PROJECT_ROOT": str(ROOT),
            "GIT_HTTP_EXPORT_ALL": "1",
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "REQUEST_METHOD": self.command,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
        }
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        output = subprocess.run(["git", "http-backend"], input=body, env=variables, capture_output=True, check=False)
        head, _, content = output.stdout.partition(b"\r\n\r\n")
        lines = head.decode().split("\r\n")
        status = next((int(line.split()[1]) for line in lines if line.startswith("Status:")), 200)
        return self.reply(status, lines, content)

    do_POST = do_GET

    def reply(self, status, headers, content=b""):
        self.send_response(status)
        for header in headers:
            self.send_header(*header.split(": ", 1))
        self.end_headers()
        self.wfile.write(content)


end_with_parent()
os.chdir(ROOT)
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()

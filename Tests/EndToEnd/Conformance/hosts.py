"""The process that has one package's clusters in memory. README.md describes its commands."""

import itertools
import json
import os
import subprocess
import tempfile
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from typing import Any

import amas
from harness import Failure


class Host:
    """Serves all tests of one package, because starting a process costs more than most of them do."""

    def __init__(self, command: Sequence[str]) -> None:
        self._command = command
        self._numbers = itertools.count()
        # Guards the responses and the process's input.
        self._lock = threading.Lock()
        self._responses: dict[int, Future] = {}

    def __enter__(self) -> "Host":
        self.output = tempfile.TemporaryFile("a+", errors="replace")
        environment = {
            name: value for name, value in os.environ.items() if not name.startswith(("AMAS_", "CONFORMANCE"))
        }
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": self.output}
        self._process = subprocess.Popen(self._command, env=environment, **pipes)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        return self

    def __exit__(self, *_: object) -> None:
        with self.output, self._process:
            self._process.kill()
            self._reader.join()

    def send(self, queue: str, command: str, arguments: Sequence[object]) -> Future:
        response: Future[Any] = Future()
        with self._lock:
            if self._process.poll() is not None:
                raise self._failure()
            number = next(self._numbers)
            self._responses[number] = response
            self._process.stdin.write(json.dumps([number, queue, command, arguments]).encode() + b"\n")
            self._process.stdin.flush()
        return response

    def _read(self) -> None:
        for line in self._process.stdout:
            number, value, error = json.loads(line)
            if error and value:
                self._responses.pop(number).set_exception(amas.APIError(value, {"detail": error}))
            elif error:
                self._responses.pop(number).set_exception(Failure(error))
            else:
                self._responses.pop(number).set_result(value)
        self._process.wait()
        with self._lock:
            for response in self._responses.values():
                response.set_exception(self._failure())

    def _failure(self) -> Failure:
        return Failure(f"{self._command[-1]} exited with code {self._process.returncode}")

"""Runs ArcadeDB's Bolt server in place of Neo4j, until standard input closes.

usage: arcadedb.py BOLT_PORT HTTP_PORT PASSWORD
Prints the path of its TLS certificate, which is issued to localhost and 127.0.0.1, once it accepts connections.
"""

import importlib.util
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

bolt, http, password = sys.argv[1:]
package = Path(importlib.util.find_spec("arcadedb_embedded").origin).parent
for program in [*package.glob("jre/bin/*"), package / "jre/lib/jspawnhelper"]:
    program.chmod(0o755)


def create_certificate(directory: str) -> None:
    for command in [
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=test -keyout key.pem"
        " -out certificate.pem -addext subjectAltName=DNS:localhost,IP:127.0.0.1",
        "openssl pkcs12 -export -in certificate.pem -inkey key.pem -out store.p12 -passout pass:storepassword",
    ]:
        subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)


def is_listening() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(bolt))) == 0


with tempfile.TemporaryDirectory(prefix="amas-arcadedb-") as directory:
    create_certificate(directory)
    settings = {
        "server.rootPath": directory,
        "server.rootPassword": password,
        "server.mode": "test",
        "server.httpIncomingHost": "127.0.0.1",
        "server.httpIncomingPort": http,
        "server.plugins": "Bolt:com.arcadedb.bolt.BoltProtocolPlugin",
        "server.defaultDatabases": "amas[]",
        "support.autoRegister": "false",
        "bolt.host": "127.0.0.1",
        "bolt.port": bolt,
        "bolt.ssl": "OPTIONAL",
        "ssl.keyStore": "store.p12",
        "ssl.keyStorePassword": "storepassword",
        "ssl.trustStore": "store.p12",
        "ssl.trustStorePassword": "storepassword",
    }
    # Only the quick compiler: the tests end before the optimizing one pays off.
    command = [str(package / "jre/bin/java"), "-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    command += ["--add-modules=jdk.incubator.vector", "--enable-native-access=ALL-UNNAMED", "-cp", f"{package}/jars/*"]
    command += [f"-Darcadedb.{name}={value}" for name, value in settings.items()]
    log = Path(directory, "output")
    with log.open("w") as output:
        server = subprocess.Popen(
            [*command, "com.arcadedb.server.ArcadeDBServer"],
            cwd=directory,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
    try:
        deadline = time.monotonic() + 120
        while "ArcadeDB Server started" not in log.read_text() or not is_listening():
            if server.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"ArcadeDB did not start:\n{log.read_text()}")
            time.sleep(0.1)
        print(f"{directory}/certificate.pem", flush=True)
        sys.stdin.read()
    finally:
        server.kill()
        server.wait()

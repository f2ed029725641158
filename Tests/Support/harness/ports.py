"""Loopback ports for tests that run at the same time. TestPort.swift reserves its ports in the same way."""

import contextlib
import random
import socket

from .failure import Failure

# Below the ephemeral range, so that no outgoing connection takes the port of a server that is down.
_BLOCKS = range(20_000, 32_000, 100)


def free_port_range() -> int:
    """Reserves 100 free ports until this process exits, and returns the first."""
    for first in random.sample(_BLOCKS, len(_BLOCKS)):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as reservation:
            # An abstract socket has one owner per network namespace and leaves no file behind.
            reservation.bind(f"\0amas-test-ports-{first}")
            for port in range(first, first + _BLOCKS.step):
                socket.create_server(("127.0.0.1", port)).close()
            reservation.detach()
            return first
    raise Failure(f"no {_BLOCKS.step} consecutive ports are free")


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0

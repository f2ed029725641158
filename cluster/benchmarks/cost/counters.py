"""Builds counters.c, and reads its counts together with the kernel's."""

import contextlib
import re
import shlex
import struct
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from harness import Failure, execute

SLOT_LIMIT: int = 65_536
# The layout of `struct slot`. The table's header has the size of one slot.
SLOT: struct.Struct = struct.Struct("=10Q16sQ24x")
LIBRARY_QUANTITIES: tuple[str, ...] = (
    "allocations",
    "allocated_bytes",
    "syncs",
    "raft_wal_bytes",
    "postgres_statements",
)
KERNEL_QUANTITIES: tuple[str, ...] = ("wakeups", "context_switches", "cpu_nanoseconds")


class Key(NamedTuple):
    quantity: str
    # Both are empty for a count that belongs to no node.
    node: str = ""
    thread: str = ""


class Thread(NamedTuple):
    name: str
    counts: dict[str, int]


def pool_name(thread: str) -> str:
    """Dispatch names a thread after the end of its queue's label. Other pools number their threads."""
    if thread.endswith("-qos"):
        return "dispatch"
    if thread.endswith(".overcommit"):
        return "dispatch-overcommit"
    return re.sub(r"[-#\d]+$", "", thread)


def running_threads(pid: int) -> dict[int, Thread]:
    threads: dict[int, Thread] = {}
    for directory in Path(f"/proc/{pid}/task").glob("*"):
        # A thread that exits meanwhile leaves its counts in its slot.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            status = dict(re.findall(r"^(\w+):\t(.*)", (directory / "status").read_text(), re.MULTILINE))
            wakeups = int(status["voluntary_ctxt_switches"])
            counts = {
                "wakeups": wakeups,
                "context_switches": wakeups + int(status["nonvoluntary_ctxt_switches"]),
                "cpu_nanoseconds": int((directory / "schedstat").read_text().split()[0]),
            }
            threads[int(directory.name)] = Thread(status["Name"], counts)
    if not threads:
        raise Failure(f"cannot read /proc/{pid}/task/*/schedstat: the node exited, or the kernel lacks that file")
    return threads


class Counters:
    """Nodes that are started through `launcher` are counted, with their tool processes."""

    def __init__(self, amas: Path, directory: Path) -> None:
        self.launcher: Path = directory / "launcher"
        self._table: Path = directory / "table"
        self._table.write_bytes(bytes(SLOT.size * (1 + SLOT_LIMIT)))
        # A thread keeps the first name seen, so that its counts do not move when it renames itself.
        self._names: dict[tuple[int, int], str] = {}
        library = directory / "counters.so"
        macros = [f'-DTABLE_PATH="{self._table}"', f'-DLIBRARY_PATH="{library}"', f"-DSLOT_LIMIT={SLOT_LIMIT}"]
        execute("gcc", "-O2", "-shared", "-fPIC", *macros, "-o", library, Path(__file__).with_suffix(".c"))
        # Unnamed threads get the name of the program, which must be the same for every binary.
        program = directory / "amas"
        program.symlink_to(amas)
        self.launcher.write_text(
            "#!/bin/sh\n"
            f'[ "$1" != serve ] || export LD_PRELOAD={shlex.quote(str(library))}\n'
            f'exec {shlex.quote(str(program))} "$@"\n'
        )
        self.launcher.chmod(0o700)

    def read(self, nodes: dict[int, str]) -> Counter[Key]:
        """Returns the counts since the start. `nodes` maps process IDs to names."""
        running = {(pid, tid): thread for pid in nodes for tid, thread in running_threads(pid).items()}
        counts: Counter[Key] = Counter()
        for pid, tid, *values, final_name, has_exited in SLOT.iter_unpack(self._slots()):
            stored = dict(zip(LIBRARY_QUANTITIES + KERNEL_QUANTITIES, values, strict=True))
            if pid not in nodes:
                counts[Key("tool_allocations")] += stored["allocations"]
                counts[Key("tool_allocated_bytes")] += stored["allocated_bytes"]
                continue
            thread = Thread(final_name.rstrip(b"\0").decode(), {}) if has_exited else running.get((pid, tid))
            if thread:
                name = self._names.setdefault((pid, tid), pool_name(thread.name))
                for quantity, value in (stored | thread.counts).items():
                    counts[Key(quantity, nodes[pid], name)] += value
        if missing := set(nodes.values()) - {key.node for key in counts}:
            raise Failure(f"{min(missing)} did not load the counters; the binary must be dynamically linked")
        return counts

    def _slots(self) -> bytes:
        with self._table.open("rb") as table:
            claimed = SLOT.unpack(table.read(SLOT.size))[0]
            if claimed > SLOT_LIMIT:
                raise Failure(f"the nodes started {claimed} threads; the limit is {SLOT_LIMIT}. Lower --requests.")
            return table.read(claimed * SLOT.size)

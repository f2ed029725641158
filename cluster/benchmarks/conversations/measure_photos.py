"""Measures what photos in a conversation add to a node's state, and to a later turn that reads none of them."""

import statistics
import tempfile
from pathlib import Path

import amas
from harness import Cluster, Failure, execute, log, print_figure, running_cluster
from harness.files import photo
from options import arguments
from support_chat import TURN_TIMEOUT_SECONDS, new_worker, time_turn

PHOTO_TURNS = 100
PHOTO_BYTES = 2_000_000
LATER_TURNS = 101


def state_bytes(cluster: Cluster, directory: Path) -> int:
    """A backup is a snapshot of the replicated state, with the values in the nodes' payload stores."""
    backup = directory / "backup"
    execute(cluster.amas, "backup", "create", backup, env={"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key})
    size = backup.stat().st_size
    backup.unlink()
    return size


def measure_growth(cluster: Cluster, client: amas.Client, key: str, turns: int, has_photos: bool) -> None:
    log(f"▸ {turns} turns {'with a photo each' if has_photos else 'without photos'}")
    chat = client.conversation("support", key)
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        state = state_bytes(cluster, directory)
        for number in range(1, turns + 1):
            path = directory / "bag.png"
            if has_photos:
                path.write_bytes(photo(PHOTO_BYTES))
            counted = chat.ask("My bag is damaged", files=[path] if has_photos else [], timeout=TURN_TIMEOUT_SECONDS)
            if counted != number:
                raise Failure(f"the state of {key} has {counted} turns instead of {number}")
        growth = state_bytes(cluster, directory) - state
        print_figure(f"conversations_state_growth_{turns}_turns_{key}", growth / 1e6, "MB")


def measure_later_turns(client: amas.Client, first_turn: int) -> None:
    durations: dict[str, list[float]] = {"with_photos": [], "without_photos": []}
    for sample in range(LATER_TURNS):
        for key in durations if sample % 2 else reversed(durations):
            durations[key].append(time_turn(client, key, first_turn + sample))
    medians = {key: statistics.median(values) for key, values in durations.items()}
    for key, median in medians.items():
        print_figure(f"conversations_later_turn_{key}", median, "ms")
    print_figure(
        "conversations_later_turn_with_to_without", medians["with_photos"] / medians["without_photos"], "ratio"
    )


def main() -> None:
    options = arguments("scale").parse_args()
    turns = max(1, PHOTO_TURNS * options.scale // 100)
    with running_cluster(options.amas, None, options.port) as cluster:
        client = amas.Client(cluster.url, cluster.key)
        with new_worker(cluster, client):
            measure_growth(cluster, client, "without_photos", turns, has_photos=False)
            measure_growth(cluster, client, "with_photos", turns, has_photos=True)
        # A new worker has neither history in its cache.
        with new_worker(cluster, client):
            measure_later_turns(client, turns + 1)


main()

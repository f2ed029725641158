"""What the end-to-end suites, the checks and the benchmarks share. Put Tests/Support on PYTHONPATH to use it.

Only `harness.browser` needs a package outside the standard library.
"""

from .cluster import NODES, PROJECT, Cluster, running_cluster
from .endpoint import FINISHED, PASSWORD, Endpoint, unique
from .failure import Failure
from .figures import log, print_figure
from .ports import free_port_range, is_listening
from .processes import execute, running_server
from .transport import Reply, request, send
from .waiting import eventually

__all__ = [
    "FINISHED",
    "NODES",
    "PASSWORD",
    "PROJECT",
    "Cluster",
    "Endpoint",
    "Failure",
    "Reply",
    "eventually",
    "execute",
    "free_port_range",
    "is_listening",
    "log",
    "print_figure",
    "request",
    "running_cluster",
    "running_server",
    "send",
    "unique",
]

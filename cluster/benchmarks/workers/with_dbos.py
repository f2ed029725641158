"""The DBOS side, in-process and without a queue. usage: with_dbos.py load WORKFLOW CLIENTS SECONDS"""

# mypy: disable-error-code="import-not-found, untyped-decorator"

import os
import sys

from dbos import DBOS
from workload import LONG_STEPS, SLOTS, STEPS, increment, load, long_result, page

DBOS(
    config={
        "name": "bench",
        "system_database_url": os.environ["PEER_DATABASE"],
        "enable_otlp": False,
        "log_level": "ERROR",
    }
)
increment_step = DBOS.step()(increment)
page_step = DBOS.step()(page)


@DBOS.workflow()
def three_steps(number: int) -> int:
    for _ in range(STEPS):
        number = increment_step(number)
    return number


@DBOS.workflow()
def many_steps(number: int) -> int:
    return long_result(number, [page_step(index) for index in range(LONG_STEPS)])


DBOS.launch()
# The other sides' workers are warm, so these runs are not measured.
for number in range(SLOTS):
    three_steps(number)
load({"three_steps": three_steps, "many_steps": many_steps}[sys.argv[2]], int(sys.argv[3]), float(sys.argv[4]))
DBOS.destroy()

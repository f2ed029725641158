"""Observing an agent's threads does not disturb its process."""

import subprocess
import sys

import pytest
from support import TIMEOUT

# Every allocation starts a collection, and each collection lets another thread start.
OBSERVER = """
import gc, sys, threading, time
from amas._checkpoints.activity import Activity

def start_threads():
    while True:
        threading.Thread(target=time.sleep, args=[0.01], daemon=True).start()

is_collecting = sys.argv[1] == "True"
threading.Thread(target=start_threads, daemon=True).start()
activity = Activity(None)
gc.callbacks.append(lambda *_: time.sleep(0.0001))
gc.set_threshold(1)
if not is_collecting:
    gc.disable()
with activity.in_this_thread():
    for _ in range(100):
        activity.positions()
        activity.is_blocked([])
print(gc.isenabled())
gc.callbacks.clear()
"""


@pytest.mark.parametrize("is_collecting", [True, False])
def test_a_garbage_collection_during_an_observation_is_no_deadlock(is_collecting):
    output = subprocess.check_output([sys.executable, "-c", OBSERVER, str(is_collecting)], text=True, timeout=TIMEOUT)
    assert output.strip() == str(is_collecting)

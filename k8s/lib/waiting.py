"""Waiting for a condition."""

import sys
import time

# No promise of speed: it only turns a hang into a failure.
PATIENCE_SECONDS = 180


def until(what, condition):
    """Returns what the condition does, once that is true. A server that does not answer counts as no."""
    end = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < end:
        try:
            if result := condition():
                return result
        except OSError:
            pass
        time.sleep(0.25)
    sys.exit(f"error: timed out waiting until {what}")

"""A server of a test lives as long as the test holds its standard input."""

import os
import sys
import threading


def end_with_parent():
    threading.Thread(target=lambda: (sys.stdin.read(), os._exit(0)), daemon=True).start()

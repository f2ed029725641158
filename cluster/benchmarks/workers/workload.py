"""What both sides of the worker benchmark share."""

STEPS: int = 3
SLOTS: int = 64
QUEUE: str = "bench"


def increment(number: int) -> int:
    return number + 1


def check(number: int, result: object) -> None:
    if result != number + STEPS:
        raise RuntimeError(f"the result for {number} is {result!r}")

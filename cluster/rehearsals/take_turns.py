"""Sends a message to one conversation for each round so far, and checks that none has lost or repeated a turn.

usage: take_turns.py ROUND, with AMAS_URL and AMAS_TOKEN. Rounds count from 1, and each begins a new conversation.
"""

import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import amas

AGENT = "rehearsal_chat"
TIMEOUT_SECONDS = 120


def remember(ctx: amas.Context) -> list[object]:
    messages: list[object] = [*ctx.state.get("messages", []), ctx.message]
    ctx.state["messages"] = messages
    return messages


def take_turn(client: amas.Client, first_round: int, current_round: int) -> None:
    conversation = client.conversation(AGENT, f"customer {first_round}")
    reply = conversation.ask([first_round, current_round], timeout=TIMEOUT_SECONDS)
    expected = [[first_round, number] for number in range(first_round, current_round + 1)]
    if reply != expected:
        sys.exit(f"the conversation of round {first_round} has the messages {reply}, not {expected}")


def main(current_round: int) -> None:
    worker = amas.Worker(AGENT, grace_seconds=0)
    worker.agent(AGENT, conversation=True)(remember)
    thread = threading.Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        with amas.Client() as client, ThreadPoolExecutor(current_round) as pool:
            for turn in [pool.submit(take_turn, client, first, current_round) for first in range(1, current_round + 1)]:
                turn.result()
    finally:
        worker.stop()
        thread.join()


if __name__ == "__main__":
    logging.basicConfig(level=logging.WARNING)
    main(int(sys.argv[1]))

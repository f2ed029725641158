"""Lets a call wait for its turn to return, and pass the turn on."""

from .._replay.order import Order
from .._replay.tree import Call
from .attempt import attempt_of


def _order_of(call: Call) -> Order | None:
    """None if no other call can be running beside this one."""
    level = call.branch.level
    return level.order if level.is_parallel else None


def wait_for_turn(call: Call, is_replay: bool) -> None:
    if (order := _order_of(call)) and call.identity.ticket:
        call.branch.waiting = call
        order.wait(call.identity.ticket, yields=is_replay and bool(call.branch.path))


async def wait_for_turn_async(call: Call) -> None:
    if (order := _order_of(call)) and call.identity.ticket:
        call.branch.waiting = call
        await order.wait_async(call.identity.ticket)


def pass_turn(call: Call) -> None:
    attempt = attempt_of(call.branch)
    with attempt.lease.lock:
        if not call.has_returned:
            call.precede_later_calls()
        call.has_returned = True
        attempt.guard.path.note_return(call)
        call.branch.waiting = None
        if call not in attempt.running:
            call.arguments = None
            call.inputs = None
    if call.identity.ticket and call.branch.level.order:
        call.branch.level.order.finish(call.identity.ticket)

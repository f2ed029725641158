"""A durable agent. Run it beside `amas dev`; see docs/workers.md."""

import amas

worker = amas.Worker("billing", version="1")


def pay(order: str, cents: int, key: str) -> str:
    """Call your payment provider here, and pass it the key."""
    return f"refunded {cents} cents for {order} with key {key}"


@worker.agent
def refund(ctx: amas.Context) -> str:
    order = ctx.parameters["order"]
    cents = ctx.step("total", sum, ctx.parameters["prices"])
    ctx.approval("refund", "Refund an order", {"order": order, "cents": cents})
    return ctx.step("pay", lambda: pay(order, cents, ctx.idempotency_key))


worker.run()

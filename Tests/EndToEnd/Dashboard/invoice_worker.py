"""A worker whose agent fails until the file `rates.json` in its directory has a rate for the invoice's currency."""

import json
import logging
import urllib.request
from pathlib import Path

import amas

log = logging.getLogger("invoices")
log.setLevel(logging.INFO)
worker = amas.Worker("invoices", name="invoices-1")


def record(effect):
    with Path("effects.txt").open("a") as file:
        print(effect, file=file)
    return effect


def classify(ctx, invoice):
    body = {"model": "auto", "messages": [{"role": "user", "content": f"Which account is for {invoice['item']}?"}]}
    headers = {"Authorization": f"Bearer {ctx.api_key}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"{ctx.base_url}/chat/completions", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request) as response:
        return json.load(response)["choices"][0]["message"]["content"]


def convert(invoice):
    rates = json.loads(Path("rates.json").read_text())
    log.info("converting %s with rates for %s", invoice["currency"], ", ".join(rates))
    return invoice["cents"] * rates[invoice["currency"]]


@worker.agent
def book_invoice(ctx):
    invoice = ctx.step("fetch", lambda: {"item": "printer paper", "cents": 1200, "currency": "USD"})
    account = ctx.step("classify", classify, ctx, invoice)
    ctx.request_approval("book", "Book the invoice", {"account": account})
    ctx.step("notify", record, "mail")
    cents = ctx.step("convert", convert, invoice)
    return ctx.step("book", record, f"booked {cents}")


worker.run()

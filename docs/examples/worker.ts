// A durable agent. Run it beside `amas dev`; see docs/workers.md.

import { Worker } from "amas";

const worker = new Worker("billing", { version: "1" });

/** Call your payment provider here, and pass it the key. */
function pay(order: string, cents: number, key: string): string {
  return `refunded ${cents} cents for ${order} with key ${key}`;
}

worker.agent<{ order: string; prices: number[] }>("refund", async (ctx) => {
  const { order, prices } = ctx.parameters;
  const cents = await ctx.step("total", () => prices.reduce((sum, price) => sum + price, 0));
  await ctx.approval("refund", { subject: "Refund an order", details: { order, cents } });
  return ctx.step("pay", (ctx) => pay(order, cents, ctx.idempotencyKey));
});

await worker.run();

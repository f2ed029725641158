// The TypeScript side, with the workload of workload.py, whose constants are in the variable WORKLOAD.
// usage: with-amas.ts worker _typescript[_run_ahead] | with-amas.ts load AGENT CLIENTS SECONDS

import { createHash } from "node:crypto";
import { Client, Worker } from "amas";

type Workload = Record<"steps" | "slots" | "longSteps" | "pageBytes", number>;
const { steps, slots, longSteps, pageBytes }: Workload = JSON.parse(process.env.WORKLOAD ?? "");

/** Like Python's page, it is random hexadecimal text that depends only on the index. */
function page(index: number): string {
  return createHash("shake128", { outputLength: pageBytes / 2 })
    .update(String(index))
    .digest("hex");
}

async function work(suffix: string): Promise<void> {
  const runAhead = suffix.endsWith("_run_ahead");
  const options = { slots, logger: null, ...(runAhead && { runAhead }) };
  const worker = new Worker(`bench${suffix}`, options);
  if (!runAhead) {
    worker.agent<{ number: number }>("three_steps_typescript", async (ctx) => {
      let number = ctx.parameters.number;
      for (let step = 0; step < steps; step++) {
        number = await ctx.step("increment", () => number + 1);
      }
      return number;
    });
  }
  const name = runAhead ? "many_read_only_steps_typescript" : "many_steps_typescript";
  worker.agent<{ number: number }>(name, async (ctx) => {
    let bytes = 0;
    for (let index = 0; index < longSteps; index++) {
      bytes += (await ctx.step("page", () => page(index), { readOnly: runAhead })).length;
    }
    return ctx.parameters.number + steps + bytes - longSteps * pageBytes;
  });
  await worker.run();
}

/** Each client waits for a result before it starts the next run. */
async function load(agent: string, clients: number, seconds: number): Promise<void> {
  const client = new Client();
  const latencies: number[] = [];
  const now = (): number => performance.now() / 1000;
  const start = now();

  async function repeat(number: number): Promise<void> {
    for (let sent = now(); sent < start + seconds; sent = now()) {
      const { data } = await client.run(agent, { number });
      if (data !== number + steps) throw new Error(`the result for ${number} is ${JSON.stringify(data)}`);
      latencies.push(now() - sent);
    }
  }

  await Promise.all(Array.from({ length: clients }, (_, number) => repeat(number)));
  console.log(JSON.stringify({ seconds: now() - start, latencies }));
}

const [mode, name = "", clients, seconds] = process.argv.slice(2);
await (mode === "worker" ? work(name) : load(name, Number(clients), Number(seconds)));

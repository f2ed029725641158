// The agents of ../README.md in TypeScript.
import { createHash } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { request } from "node:http";
import { dirname, join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AgentOptions,
  Cancelled,
  type Context,
  NonRetryableError,
  OutcomeUnknown,
  Rejected,
  Result,
  RetryLater,
  TaskFailed,
  Worker,
} from "amas";

interface Instruction {
  value: string;
  error?: "declined" | "later" | "fatal";
  seconds: number;
}

type Child = { label: string; waits?: boolean; reports?: boolean; detached?: boolean };

interface Consultation {
  label: string;
  verb: "state" | "send" | "ask";
  agent: string;
  key: string;
  value: unknown;
  shared?: boolean;
  timeout?: number;
}

class Declined extends Error {
  readonly code: string;

  constructor(code: string) {
    super(`declined: ${code}`);
    this.code = code;
  }
}

export interface Settings {
  queue: string;
  agents: string[];
  receiver: string;
  slots: number;
  lease_seconds: number;
  idle_seconds: number;
  grace_seconds: number;
  child_task_types: string[];
}

const agents = new Map<string, (worker: Worker, settings: Settings) => void>();
/** By task and attempt, because the runs in memory have several workers in one process. */
const receivers = new Map<string, string>();

function agent<Input>(name: string, run: (ctx: Context<Input>) => Promise<unknown>, options?: AgentOptions): void {
  agents.set(name, (worker, settings) => {
    const children = ["deadline", "parent"].includes(name) ? { childTaskTypes: settings.child_task_types } : {};
    const others = [`${settings.queue}_keeper`, `${settings.queue}_visitor`];
    const conversations = ["errand", "visitor"].includes(name) ? { conversationAgents: others } : {};
    const bound = (ctx: Context<Input>): Promise<unknown> => {
      receivers.set(`${ctx.taskId} ${ctx.attempt}`, settings.receiver);
      return run(ctx);
    };
    worker.agent<Input>(`${settings.queue}_${name}`, bound, { ...options, ...children, ...conversations });
  });
}

export function createWorker(settings: Settings, version?: string): Worker {
  const worker = new Worker(settings.queue, {
    version,
    slots: settings.slots,
    leaseSeconds: settings.lease_seconds,
    idleSeconds: settings.idle_seconds,
    graceSeconds: settings.grace_seconds,
    errors: [Declined],
  });
  for (const name of settings.agents) agents.get(name)?.(worker, settings);
  return worker;
}

async function report(ctx: Context<unknown>, fields: object): Promise<Instruction> {
  const body = JSON.stringify({ title: ctx.title, task_id: ctx.taskId, attempt: ctx.attempt, ...fields });
  const receiver = String(receivers.get(`${ctx.taskId} ${ctx.attempt}`));
  // On Node 20, `fetch` costs each process a second of CPU time. One agent has it, for the promises that it leaves open.
  if (ctx.agent.endsWith("beside")) {
    return (await (await fetch(receiver, { method: "POST", body })).json()) as Instruction;
  }
  const [response] = await once(request(receiver, { method: "POST" }).end(body), "response");
  return (await json(response)) as Instruction;
}

async function act(ctx: Context<unknown>, label: string): Promise<string> {
  const { value, error, seconds } = await report(ctx, { kind: "act", label, key: ctx.idempotencyKey });
  if (error === "declined") throw new Declined(value);
  if (error === "later") throw new RetryLater(value, seconds);
  if (error === "fatal") throw new NonRetryableError(value);
  return value;
}

async function mark<Value>(ctx: Context<unknown>, label: string, value: Value): Promise<Value> {
  await report(ctx, { kind: "mark", label, value });
  return value;
}

async function effect(ctx: Context<unknown>, name: string, label = name, key?: string): Promise<string> {
  return mark(ctx, label, await ctx.step(name, (ctx) => act(ctx, label), { key }));
}

agent<{ names: string[] }>("sequence", async (ctx) => {
  const values = [];
  for (const [index, name] of ctx.parameters.names.entries()) values.push(await effect(ctx, name, `${index}`));
  return values;
});

agent<{ keys: string[] }>("keyed", async (ctx) => {
  const keys = ctx.attempt % 2 ? ctx.parameters.keys : [...ctx.parameters.keys].reverse();
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await effect(ctx, "item", key, key)])));
});

agent<{ branches: boolean }>("chains", async (ctx) => {
  async function chain(ctx: Context<unknown>, number: number): Promise<string[]> {
    await mark(ctx, `start ${number}`, null);
    return [await effect(ctx, "quote", `quote ${number}`), await effect(ctx, "book", `book ${number}`)];
  }

  const values = await Promise.all(
    Array.from({ length: 12 }, (_, number) =>
      ctx.parameters.branches ? ctx.branch(`${number}`, (ctx) => chain(ctx, number)) : chain(ctx, number),
    ),
  );
  await effect(ctx, "last");
  return values;
});

agent("race", async (ctx) => {
  const runners = ["a", "b", "c"].map((name) => ctx.step(name, (ctx) => act(ctx, name)));
  const winner = await mark(ctx, "winner", await Promise.race(runners));
  await mark(ctx, "all", await Promise.all(runners));
  return winner;
});

agent<{ seconds: number; waits: ("child" | "delay" | "note" | "approval")[] }>("deadline", async (ctx) => {
  const child = ctx.parameters.waits.includes("child") ? await ctx.spawn(ctx.agent.replace("deadline", "mailbox")) : "";
  const starts = {
    child: (): Promise<unknown> => ctx.join([child]),
    delay: (): Promise<unknown> => ctx.delay(ctx.parameters.seconds),
    note: (): Promise<unknown> => ctx.receive("note"),
    approval: (): Promise<unknown> => ctx.approval("go"),
  };
  return Promise.race(ctx.parameters.waits.map((name) => starts[name]().then(() => [name])));
});

agent("loser", async (ctx) => {
  await Promise.race([ctx.receive("note"), ctx.delay(0.2)]);
  await effect(ctx, "remind");
  return mark(ctx, "note", await ctx.receive("note"));
});

agent("contest", async (ctx) => {
  const { key, value } = await ctx.race("first", {
    work: (ctx) => effect(ctx, "work"),
    note: (ctx) => ctx.receive("note"),
    timer: (ctx) => ctx.delay(86_400),
  });
  await mark(ctx, "winner", [key, value]);
  await effect(ctx, "after");
  return [key, value, await mark(ctx, "note", await ctx.receive("note"))];
});

agent<{ catches?: boolean }>("mailer", async (ctx) => {
  let sent: string;
  try {
    sent = await ctx.step("mail", (ctx) => act(ctx, "mail"), { once: true });
  } catch (error) {
    if (!(error instanceof OutcomeUnknown && ctx.parameters.catches)) throw error;
    sent = `unknown ${error.checkpoint}`;
  }
  return [await mark(ctx, "mail", sent), await effect(ctx, "last")];
});

agent("fallback", async (ctx) => {
  try {
    return await effect(ctx, "card");
  } catch (error) {
    if (!(error instanceof Declined)) throw error;
    await mark(ctx, "card", error.code);
    return [error.message, await effect(ctx, "bank")];
  }
});

agent("beside", (ctx) =>
  Promise.all([
    ctx.branch("work", (ctx) => effect(ctx, "slow")),
    ctx.branch("ask", async (ctx) => (await ctx.approval("go")).reason),
  ]),
);

agent<{ fault: "block" | "stray" | "value" | "child"; seconds: number }>("unruly", async (ctx) => {
  switch (ctx.parameters.fault) {
    case "block":
      return ctx.step("block", async (ctx) => {
        const value = await act(ctx, "block");
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ctx.parameters.seconds * 1000);
        return value;
      });
    case "stray":
      void Promise.reject(new Error("stray"));
      return sleep(600_000, null, { signal: ctx.signal });
    case "value":
      return ctx.step("value", () => new WeakMap());
    case "child":
      return ctx.spawn("not_allowed");
  }
});

agent("typed", async (ctx) => {
  const { time, integer, bytes } = await ctx.step("create", async (ctx) => {
    await act(ctx, "create");
    return { time: new Date("2030-01-02"), integer: 2n ** 63n - 1n, bytes: Buffer.from([0, 255]) };
  });
  return mark(ctx, "typed", [time.getUTCFullYear(), `${integer - 1n}`, bytes.toString("hex")]);
});

agent<{ seconds: number }>("waits", async (ctx) => {
  await mark(ctx, "delay", await ctx.delay(ctx.parameters.seconds));
  await mark(ctx, "first", await ctx.receive("note"));
  await mark(ctx, "second", await ctx.receive("note"));
  await mark(ctx, "silence", await ctx.receive("right", { timeout: 0.1 }));
  const selected = await ctx.select(["left", "right"]);
  await mark(ctx, "select", selected.kind === "message" && [selected.kind, selected.topic, selected.value]);
  await mark(ctx, "timeout", (await ctx.select(["left", "right"], { timeout: 0.1 })).kind);
});

agent("approvals", async (ctx) => {
  for (const [cents, timeout] of [[1], [2], [3, 0.1]]) {
    let outcome: unknown[];
    try {
      const approval = await ctx.approval("pay", { subject: `Pay ${cents}`, details: { cents }, timeout });
      outcome = ["approved", approval.approvedBy, approval.reason];
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      outcome = error.timedOut ? ["timeout"] : ["rejected", error.rejectedBy, error.reason];
    }
    await mark(ctx, `pay ${cents}`, outcome);
  }
});

agent("mailbox", async (ctx) => {
  const values = [];
  while (true) {
    const note = String(await ctx.receive("note"));
    if (note === "end") return values;
    values.push(await effect(ctx, "handle", note));
  }
});

agent("stream", async (ctx) => {
  async function speak(label: string): Promise<string> {
    ctx.emit({ start: label });
    const value = await act(ctx, label);
    ctx.emit({ end: value });
    return value;
  }

  async function outer(): Promise<string> {
    ctx.emit({ start: "nest" });
    await mark(ctx, "inner", await ctx.step("inner", () => speak("inner")));
    return speak("outer");
  }

  await mark(ctx, "plain", await ctx.step("plain", () => speak("plain")));
  await mark(ctx, "outer", await ctx.step("outer", outer, { retry: { attempts: 3, backoffSeconds: 0.01 } }));
});

agent<Child>("child", async (ctx) => {
  const value = await effect(ctx, "work", ctx.parameters.label);
  if (ctx.parameters.waits) await ctx.receive("note");
  if (ctx.parameters.reports) {
    await mark(ctx, "sent", await ctx.sendToConversation({ text: "report", copies: 1 }, { title: ctx.title }));
  }
  return { value, parent: ctx.parentId, parameters: ctx.parameters };
});

agent<{ type: string; children: Child[] }>("parent", async (ctx) => {
  const children: string[] = [];
  for (const child of ctx.parameters.children) {
    const id = await ctx.spawn(ctx.parameters.type, child, { title: ctx.title, detached: child.detached });
    children.push(await mark(ctx, `spawn ${child.label}`, id));
  }
  const last = children.at(-1) as string;
  const first = await ctx.select([], { children: [last, children[0] as string] });
  await mark(ctx, "select", first.kind === "child" && [first.kind, first.task.id, first.task.status]);
  await ctx.receive("cancel");
  await mark(ctx, "cancel", await ctx.cancel(last));
  const outcomes = (await ctx.join(children)).map(({ status, data, error }) => ({ status, data, error }));
  return mark(ctx, "join", outcomes);
});

agent(
  "trip",
  async (ctx) => {
    const booked = [];
    try {
      for (const name of ["flight", "hotel"]) {
        await effect(ctx, name);
        booked.push(name);
      }
      await ctx.receive("paid");
    } catch (error) {
      if (error instanceof Cancelled) for (const name of booked) await effect(ctx, `undo ${name}`);
      throw error;
    }
  },
  { cancelGraceSeconds: 600 },
);

agent<Record<string, string[]>>("versioned", async (ctx) => {
  const values = [];
  for (const name of ctx.parameters[String(ctx.version)] ?? []) {
    if (name === "receive") values.push(await ctx.receive("note"));
    else if (!name.startsWith("patched") || ctx.patched("change")) values.push(await effect(ctx, name));
  }
  return { version: ctx.version, values };
});

agent(
  "chat",
  async (ctx) => {
    const { text, copies } = ctx.message as { text: string; copies: number };
    ctx.state.turns = Number(ctx.state.turns ?? 0) + 1;
    ctx.history.extend(Array(copies).fill(await effect(ctx, "reply", text)));
    if (text === "fail") throw new NonRetryableError("the turn fails");
    if (text === "delegate") {
      const childType = ctx.agent.replace("chat", "child");
      await ctx.spawn(childType, { label: "job", reports: true }, { title: ctx.title, detached: true });
    }
    const unfinished = ctx.unfinishedTurns.map((turn) => turn.checkpoints.reply);
    return { turn: ctx.turn, history: await ctx.history.last(1000), unfinished };
  },
  { conversation: true },
);

agent(
  "keeper",
  async (ctx) => {
    if (ctx.message === "hold") await ctx.receive("go");
    if (ctx.message === "approve") await ctx.approval("go");
    if (ctx.message === "flaky" && ctx.unfinishedTurns.length === 0) throw new NonRetryableError("the turn fails");
    ctx.state.notes = [...(ctx.state.notes ?? []), ctx.message];
    ctx.history.append(ctx.message);
    return {
      notes: ctx.state.notes,
      history: await ctx.history.last(1000),
      customer: ctx.customer,
      sender: ctx.sender,
      context: ctx.messageContext ?? null,
      unfinished: ctx.unfinishedTurns.map(({ taskId }) => taskId),
    };
  },
  { conversation: true },
);

async function consult(ctx: Context<unknown>, calls: Consultation[]): Promise<unknown> {
  async function outcomeOf({ verb, agent, key, value, shared, timeout }: Consultation): Promise<unknown> {
    const other = ctx.conversation(ctx.agent.replace(/[^_]+$/, agent), key, { shared });
    try {
      if (verb === "state") return await other.state();
      if (verb === "send") return await other.send(value, { title: ctx.title });
      return await other.ask(value, { timeout, title: ctx.title });
    } catch (error) {
      if (error instanceof NonRetryableError) return "refused";
      if (error instanceof TaskFailed) return "failed";
      if (error instanceof Error && error.name === "TimeoutError") return "timeout";
      throw error;
    }
  }

  const outcomes: unknown[] = [];
  for (const call of calls) outcomes.push(await mark(ctx, call.label, await outcomeOf(call)));
  return { customer: ctx.customer, outcomes };
}

agent("visitor", (ctx) => consult(ctx, ctx.message), { conversation: true });

agent<{ calls: Consultation[] }>("errand", (ctx) => consult(ctx, ctx.parameters.calls));

agent(
  "pilot",
  async (ctx) => {
    const handled = [ctx.message];
    const again = ctx.unfinishedTurns.some(({ message }) => message === ctx.message) ? " again" : "";
    await effect(ctx, "work", ctx.message + again);
    for (const label of ["take", "fail", "ignore"].includes(ctx.message) ? ["first", "second"] : []) {
      await ctx.receive("go");
      if (ctx.message !== "ignore") handled.push(...(await mark(ctx, label + again, await ctx.newMessages())));
    }
    if (ctx.message === "fail") throw new NonRetryableError("the turn fails");
    ctx.history.extend(handled);
    return handled;
  },
  { conversation: true },
);

agent(
  "stubborn",
  async (ctx) => {
    await effect(ctx, "work", ctx.message);
    await ctx.receive("go");
    const taken = await mark(ctx, "first", await ctx.newMessages());
    try {
      await ctx.receive("never");
    } catch (error) {
      if (!(error instanceof Cancelled)) throw error;
    }
    return taken;
  },
  { conversation: true, cancelGraceSeconds: 600 },
);

agent("narrator", async (ctx) => {
  await ctx.step("begin", (ctx) => {
    ctx.emitReasoning("thinking");
    ctx.emitSource("https://example.com/a", { title: "A" });
    ctx.emitSource("https://example.com/b");
    ctx.emitData("order", { status: "open" }, { id: "7" });
  });
  const status = await effect(ctx, "work");
  await ctx.step("end", (ctx) => {
    ctx.emitData("order", { status }, { id: "7" });
    ctx.emitData("hint", null);
  });
});

agent(
  "model",
  async (ctx) => {
    async function ask(): Promise<string> {
      const response = await ctx.fetch(`${ctx.baseUrl}/chat/completions`, {
        method: "POST",
        headers: { Authorization: `Bearer ${ctx.apiKey}`, "Content-Type": "application/json" },
        body: JSON.stringify({ model: ctx.model, messages: [{ role: "user", content: ctx.title }] }),
      });
      return JSON.parse(await response.text()).choices[0].message.content;
    }

    function sample(number: number): Promise<string> {
      return ctx.branch(`${number}`, async () => {
        await sleep(200 * ((number + ctx.attempt) % 2));
        return ask();
      });
    }

    const inside = await mark(ctx, "draft", await ctx.step("draft", async () => mark(ctx, "inside", await ask())));
    const outside = await mark(ctx, "outside", await ask());
    return [inside, outside, ...(await mark(ctx, "samples", await Promise.all([sample(0), sample(1)])))];
  },
  { replayModelCalls: true },
);

agent("reporter", async (ctx) => {
  ctx.log.info("before");
  const digest = await ctx.step("read", async (ctx) => {
    ctx.log.warn("inside");
    const bytes = await ctx.readUpload();
    return createHash("sha256").update(bytes).digest("hex");
  });
  ctx.progress(40, "reading");
  await effect(ctx, "work");
  ctx.log.info("after");
  return new Result(digest, { summary: "a summary", output: "a report" });
});

const directory = { exclude: ["cache"] };

function append(ctx: Context<unknown>, path: string, text: string): void {
  fs.mkdirSync(dirname(join(ctx.directory, path)), { recursive: true });
  fs.appendFileSync(join(ctx.directory, path), `${text}\n`);
}

async function write(ctx: Context<unknown>, name: string, path: string): Promise<string> {
  const value = await ctx.step(name, (ctx) => {
    append(ctx, path, name);
    return act(ctx, name);
  });
  return mark(ctx, name, value);
}

function look(ctx: Context<unknown>): Promise<Record<string, string[]>> {
  const read = (): Record<string, string[]> => {
    const paths = fs.readdirSync(ctx.directory, { recursive: true, encoding: "utf8" });
    const files = paths.filter(
      (path) => !path.startsWith("cache/") && fs.lstatSync(join(ctx.directory, path)).isFile(),
    );
    const linesOf = (path: string): string[] =>
      fs.readFileSync(join(ctx.directory, path), "utf8").split("\n").slice(0, -1);
    return Object.fromEntries(files.map((path) => [path, linesOf(path)]));
  };
  return ctx.step("look", read, { readOnly: true });
}

function ignoreDeclined(error: unknown): void {
  if (!(error instanceof Declined)) throw error;
}

agent(
  "editor",
  async (ctx) => {
    await write(ctx, "first", "log");
    await write(ctx, "second", "log").catch(ignoreDeclined);
    await ctx.receive("note");
    await write(ctx, "third", "log");
    return look(ctx);
  },
  { directory },
);

agent(
  "nester",
  async (ctx) => {
    async function outer(ctx: Context<unknown>): Promise<string> {
      append(ctx, "log", "before");
      await write(ctx, "inner", "log");
      append(ctx, "log", "after");
      return act(ctx, "outer");
    }

    const retry = { attempts: 2, backoffSeconds: 0 };
    await Promise.all([
      ctx.branch("0", (ctx) => write(ctx, "beside", "other")),
      ctx.branch("1", (ctx) => ctx.step("outer", outer, { retry }).catch(ignoreDeclined)),
    ]);
    return look(ctx);
  },
  { directory },
);

agent(
  "builder",
  async (ctx) => {
    const program = join(ctx.directory, "bin/run");
    await ctx.step("build", () => {
      append(ctx, "bin/run", "run");
      fs.chmodSync(program, 0o755);
      fs.utimesSync(program, 1_000_000_000, 1_000_000_000);
      fs.symlinkSync("bin/run", join(ctx.directory, "latest"));
      fs.mkdirSync(join(ctx.directory, "empty"));
      append(ctx, "gone/file", "gone");
      append(ctx, "cache/file", "cache");
      fs.writeFileSync(Buffer.concat([Buffer.from(`${ctx.directory}/`), Buffer.from("6eff", "hex")]), "raw\n");
    });
    await ctx.step("prune", () => fs.rmSync(join(ctx.directory, "gone"), { recursive: true }));
    await ctx.receive("note");
    const inspect = (): object => ({
      names: fs.readdirSync(ctx.directory, "hex").sort(),
      mode: fs.statSync(program).mode & 0o777,
      time: fs.statSync(program).mtimeMs / 1_000,
      target: fs.readlinkSync(join(ctx.directory, "latest")),
    });
    return ctx.step("inspect", inspect, { readOnly: true });
  },
  { directory },
);

agent(
  "diary",
  async (ctx) => {
    await write(ctx, ctx.message, "log");
    if (ctx.message === "fail") throw new NonRetryableError("the turn has failed");
    return look(ctx);
  },
  { conversation: true, directory },
);

if (process.env.CONFORMANCE) await createWorker(JSON.parse(process.env.CONFORMANCE)).run();

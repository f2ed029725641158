import assert from "node:assert/strict";
import { Worker } from "amas";
import { Environment } from "amas/testing";

export class Declined extends Error {
  status = 402;
}

export const retry = { attempts: 4, backoffSeconds: 0 };

/** Submits a task to an agent that has the child type `echo`. */
export async function start(agent, { runAhead, ...options } = {}, definition = {}) {
  const worker = new Worker("test", { logger: null, runAhead, errors: [Declined] });
  worker.agent("agent", agent, definition).agent("echo", (ctx) => ctx.parameters);
  const env = new Environment(worker, options);
  return { env, run: await env.submit("agent") };
}

export async function resultOf(agent, options = {}) {
  return (await start(agent, options)).run.result();
}

export async function assertFails(agent, pattern) {
  await assert.rejects(resultOf(agent), pattern);
}

/** Ends the lease without the worker's knowledge. */
export async function crash(ctx) {
  const body = JSON.stringify({ lease: ctx.apiKey, release: true });
  await ctx.place.attempt.lease.transport.call("POST", "/work/complete", { body }).catch(() => {});
}

/** Puts `handle(route, request, send)` in front of the environment's cluster. Only the first call has an effect. */
export function intercept(ctx, handle) {
  const { transport } = ctx.place.attempt.lease;
  if (Object.hasOwn(transport, "call")) return;
  const call = transport.call.bind(transport);
  transport.call = async (method, path, options) => {
    const isJson = typeof options.body === "string";
    const request = isJson ? JSON.parse(options.body) : { content: Buffer.from(options.body).toString() };
    const send = (other, route = path.slice("/work/".length)) =>
      call(method, `/work/${route}`, other ? { body: JSON.stringify(other) } : options);
    return handle(path.slice("/work/".length), request, send);
  };
}

/** Returns a function that chooses an element, the same ones for the same seed. */
export function generator(seed) {
  let state = seed * 7_919;
  return (choices) => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[(state >> 8) % choices.length];
  };
}

/** A function that throws in its first calls. */
export function failing(times, create = () => new Declined("declined")) {
  const action = () => {
    if (++action.calls <= times) throw create();
    return action.calls;
  };
  action.calls = 0;
  return action;
}

/** A semaphore that starts the next job in the context of the one before it, as hand-written ones do. */
export function limiter(count) {
  const queue = [];
  let running = 0;
  const next = () => {
    if (running === count || queue.length === 0) return;
    running++;
    const { job, resolve, reject } = queue.shift();
    job()
      .finally(() => {
        running--;
        next();
      })
      .then(resolve, reject);
  };
  return (job) =>
    new Promise((resolve, reject) => {
      queue.push({ job, resolve, reject });
      next();
    });
}

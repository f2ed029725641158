/** Lets an agent read, message and ask a conversation other than its own. */

import { TaskFailed } from "../client/connection.ts";
import { Diverged, NonRetryableError } from "../errors.ts";
import { runBranch } from "../replay/branches.ts";
import { guarded, perform } from "../replay/calls.ts";
import { type Key, keyed, labelOf } from "../replay/names.ts";
import type { Operation } from "../replay/operation.ts";
import { RECORDED_AS, Step, type ToolStepOptions } from "../replay/steps.ts";
import type { Branch } from "../replay/tree.ts";
import type { Json } from "../values/json.ts";
import { agentsPart } from "../values/stored-state.ts";
import type { Task } from "../values/task.ts";
import { digest, digestOfValue } from "../values/text.ts";
import { fromTyped } from "../values/typed.ts";
import * as operations from "./operations.ts";
import { branchOf, type Place } from "./place.ts";

const ASK_SECONDS = 300;

/** The options of `OtherConversation.ask`. */
export interface AskOptions extends operations.ReportOptions {
  /** When `ask` stops waiting. The default is 300 seconds. */
  timeout?: operations.When;
}

/** A handle from `ctx.conversation`. It holds no state. */
export class OtherConversation {
  readonly #place: Place;
  readonly #target: operations.Target;

  /** @internal */
  constructor(place: Place, agent: string, key: string, options: { shared?: boolean }) {
    operations.checkOptions("ctx.conversation", options, ["shared"]);
    operations.checkChats(place.attempt, "ctx.conversation");
    if (typeof agent !== "string" || !agent) throw new NonRetryableError("ctx.conversation needs the ID of an agent");
    if (typeof key !== "string" || !key) {
      const hint = key === null ? "; ctx.customer is null in a task without a customer" : "";
      throw new NonRetryableError(`the key of a conversation with ${agent} must be non-empty text${hint}`);
    }
    this.#place = place;
    this.#target = { agent, key, shared: options.shared ?? false };
  }

  /**
   * The state after the last completed turn, as a checkpoint. It is empty if the conversation does not exist.
   * @param options `key` identifies the call in a replay, as for `ctx.step`.
   */
  state(options: { key?: Key } = {}): Promise<Record<string, Json>> {
    return this.#perform(() => {
      operations.checkOptions("state", options, ["key"]);
      const label = `(state) ${labelOf(this.#target.agent)} ${digestOfValue(this.#target, "the conversation")}`;
      const all: ToolStepOptions = { ...options, readOnly: true, [RECORDED_AS]: { isObservation: true } };
      return new Step(this.#place.attempt, label, () => this.#readState(), all, "state");
    });
  }

  /**
   * Adds a turn once, whatever is retried or replayed, and returns its task's ID.
   * @param value The turn's `ctx.message`.
   * @param options The fields of the turn's task, its `files`, and the `key` of this call.
   */
  send(value: unknown, options: operations.ReportOptions = {}): Promise<string> {
    return this.#perform(() => this.#message(value, options, false));
  }

  /**
   * Sends a message, waits without a slot, and returns what the agent returns. Throws `TaskFailed` unless the turn
   * completes, and an error named `TimeoutError` after the timeout, which does not cancel the turn.
   * @param value The turn's `ctx.message`.
   * @param options Those of `send`, and `timeout`.
   */
  ask<Data = Json>(value: unknown, { timeout = ASK_SECONDS, ...options }: AskOptions = {}): Promise<Data> {
    const { attempt } = this.#place;
    const parent = branchOf(this.#place);
    return guarded(attempt, parent, () => {
      // An invalid timeout must fail before the message is sent.
      operations.timeoutOf(timeout);
      const send = this.#message(value, options, true);
      // Its three calls are a chain, which needs a branch to run beside other calls.
      const name = `ask ${digest(keyed(send.label, send.key))}`;
      const body = (branch: Branch): Promise<Data> => this.#converse(branch, send, timeout);
      return runBranch(attempt, parent, name, body, name, { mayOverlap: true });
    });
  }

  #message(value: unknown, options: operations.ReportOptions, waits: boolean): Operation {
    return operations.sendToConversation(this.#place.attempt, value, options, { ...this.#target, waits });
  }

  async #converse<Data>(branch: Branch, send: Operation, timeout: operations.When): Promise<Data> {
    const { attempt } = this.#place;
    const id = await perform<string>(attempt, branch, () => send);
    const first = await perform<Json>(attempt, branch, () =>
      operations.select(attempt, [], { children: [id], timeout }),
    );
    if (first.kind === "timeout") {
      throw new DOMException(`the turn ${id} of ${this.#target.agent} has not finished in time`, "TimeoutError");
    }
    const [task] = await perform<[Task]>(attempt, branch, () => operations.join(attempt, [id]));
    if (task.status !== "completed") throw new TaskFailed(task);
    return task.data;
  }

  async #readState(): Promise<Json> {
    const { attempt } = this.#place;
    if (attempt.backtest) {
      // Today's state is not the one that the recorded task would have read.
      const error = new Diverged(
        `the record lacks this read of the state of a conversation with ${this.#target.agent}`,
      );
      attempt.fail(error);
      throw error;
    }
    const { state } = await attempt.lease.read("conversation_state", this.#target);
    return fromTyped(agentsPart(state), attempt.files);
  }

  #perform<Value>(describe: () => Operation): Promise<Value> {
    return perform(this.#place.attempt, branchOf(this.#place), describe);
  }
}

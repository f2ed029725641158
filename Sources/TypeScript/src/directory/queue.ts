/** Runs the operations on a directory one at a time, each as soon as its condition holds. */

import type { Attempt } from "../replay/attempt.ts";
import type { Call } from "../replay/tree.ts";

const POLL_MILLISECONDS = 10;

/** "stalled" means that no running work will end the delay, so the attempt may be suspended. */
export type Verdict = "now" | "later" | "stalled";

export type Condition = () => Verdict | Promise<Verdict>;

interface Request {
  call: Call | undefined;
  condition: Condition;
  run(): Promise<void>;
}

export class Queue {
  readonly #attempt: Attempt;
  readonly #requests = new Set<Request>();
  #serving: Promise<void> | undefined;
  #wake?: () => void;

  constructor(attempt: Attempt) {
    this.#attempt = attempt;
  }

  /**
   * Never returns if the lease ends first, or if an operation fails. That fails the attempt.
   * @param call The checkpoint whose function is held up while the condition does not hold.
   */
  run(action: () => Promise<void>, call?: Call, condition: Condition = () => "now"): Promise<void> {
    return new Promise((resolve) => {
      this.#requests.add({ call, condition, run: () => action().then(resolve) });
      this.#wake?.();
      this.#serving ??= this.#serve();
    });
  }

  /** After the end of the lease: returns when no operation uses the disk. */
  async drain(): Promise<void> {
    await this.#serving;
  }

  async #serve(): Promise<void> {
    try {
      // A function that has got the turn must continue before the next condition asks whether it is idle.
      await new Promise(setImmediate);
      while (this.#requests.size > 0 && !this.#attempt.lease.signal.aborted) {
        if (await this.#runNext()) await new Promise(setImmediate);
        else await this.#sleep();
      }
      this.#serving = undefined;
    } catch (error) {
      // The disk is in an unknown state, so nothing more may run.
      this.#attempt.fail(error);
      this.#attempt.isStalled = true;
    }
  }

  async #runNext(): Promise<boolean> {
    for (const request of this.#requests) {
      const verdict = await request.condition();
      if (verdict === "now") {
        for (const { call } of this.#requests) if (call) call.isBehindTurn = false;
        this.#requests.delete(request);
        await request.run();
        return true;
      }
      if (request.call) request.call.isBehindTurn = verdict === "stalled" || this.#attempt.ending !== undefined;
    }
    return false;
  }

  #sleep(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, POLL_MILLISECONDS);
      this.#wake = (): void => {
        clearTimeout(timer);
        setImmediate(resolve);
      };
    });
  }
}

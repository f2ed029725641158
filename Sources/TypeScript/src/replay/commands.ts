/** Checkpoints whose effect the cluster has in the same commit: it starts or cancels a task, or takes messages. */

import { Cancelled, NonRetryableError } from "../errors.ts";
import { renew } from "../transport/heartbeats.ts";
import { type Json, parse, stringify } from "../values/json.ts";
import type { Attempt } from "./attempt.ts";
import * as calls from "./calls.ts";
import type { Key } from "./names.ts";
import type { Content, Operation } from "./operation.ts";
import type { Call, Outcome } from "./tree.ts";

export class Command implements Operation {
  readonly mayOverlap = true;
  readonly label: string;
  readonly key: Key | undefined;
  readonly #attempt: Attempt;
  readonly #route: string;
  readonly #fields: object;
  /** Uploads the command's new files, and returns its fields with their references. A replay does not call it. */
  upload?: (fields: Json) => Promise<object>;

  constructor(attempt: Attempt, label: string, route: string, fields: object, key?: Key) {
    this.label = label;
    this.key = key;
    this.#attempt = attempt;
    this.#route = route;
    // The agent may change its objects before they are sent.
    this.#fields = parse(stringify(fields, `"${label}"`));
  }

  get arguments(): unknown {
    return this.#fields;
  }

  outcomeOf({ value }: Content): Outcome {
    return { value: value?.task_id };
  }

  async run(call: Call): Promise<void> {
    const attempt = this.#attempt;
    const { lease } = attempt;
    const isCancelled = (): boolean => lease.isCancelling && !call.isCompensating;
    const refusal = isCancelled() ? new Cancelled() : await this.#send(call);
    if (!refusal) return;
    // The cause may be a cancellation that no heartbeat has reported yet.
    await renew(lease.transport, [lease]);
    const error = calls.describeError(attempt, isCancelled() ? new Cancelled() : refusal);
    const content = { error, notes: { ...call.notes, hadNoEffect: true } };
    await call.branch.level.order.commit(async () => {
      await calls.store(attempt, call.name, content);
      return calls.stored(attempt, call, this, content);
    });
  }

  /** Returns the error if the cluster refuses the command. */
  async #send(call: Call): Promise<Error | undefined> {
    let refusal: Error | undefined;
    let request = this.#fields;
    if (this.upload) {
      try {
        request = await this.upload(request);
      } catch (error) {
        if (error instanceof NonRetryableError) return error;
        throw error;
      }
      // The attempt or the race may have ended during the upload.
      if (this.#attempt.ending) return undefined;
      if (call.branch.hasLost) return void calls.drop(this.#attempt, call);
    }
    await call.branch.level.order.commit(async () => {
      try {
        const fields = { ...calls.fieldsOf(call), ...request };
        const { value } = await this.#attempt.lease.write(this.#route, fields, `"${call.name}"`);
        return calls.stored(this.#attempt, call, this, { value, notes: call.notes });
      } catch (error) {
        if (!(error instanceof NonRetryableError)) throw error;
        refusal = error;
        return undefined;
      }
    });
    return refusal;
  }
}

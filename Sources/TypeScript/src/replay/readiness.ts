/**
 * Lets parallel waits take their outcomes in the order in which they became ready. After an outage a worker finds several
 * ready at once, and a message that came after a delay had ended must still lose a race against that delay.
 */

import { EventEmitter, once } from "node:events";

/** An earlier wait normally ends within one request. It may instead be held behind other polls. */
const LONGEST_HOLD_MILLISECONDS = 5_000;

interface Place {
  readyAt: number;
  events?: EventEmitter;
}

export class Readiness {
  readonly #places = new Map<object, Place>();

  /** Until the cluster has responded, the wait may be the earliest. */
  open(wait: object): void {
    this.#places.set(wait, { readyAt: -Infinity });
  }

  /** Takes the `ready_epoch_seconds` of a response. */
  note(wait: object, readyAt: number | null | undefined): void {
    const place = this.#places.get(wait);
    if (!place || place.readyAt === (readyAt ?? Infinity)) return;
    place.readyAt = readyAt ?? Infinity;
    place.events?.emit("moved");
  }

  close(wait: object): void {
    this.#places.get(wait)?.events?.emit("moved");
    this.#places.delete(wait);
  }

  async awaitEarlier(wait: object): Promise<void> {
    let signal: AbortSignal | undefined;
    for (let place = this.#placeBefore(wait); place && !signal?.aborted; place = this.#placeBefore(wait)) {
      signal ??= AbortSignal.timeout(LONGEST_HOLD_MILLISECONDS);
      place.events ??= new EventEmitter().setMaxListeners(0);
      await once(place.events, "moved", { signal }).catch(() => {});
    }
  }

  /** Waiting for the nearest one wakes each wait only once. */
  #placeBefore(wait: object): Place | undefined {
    const own = this.#places.get(wait)?.readyAt ?? Infinity;
    if (own === Infinity) return undefined;
    let nearest: Place | undefined;
    for (const place of this.#places.values()) {
      if (place.readyAt < own && place.readyAt >= (nearest?.readyAt ?? -Infinity)) nearest = place;
    }
    return nearest;
  }
}

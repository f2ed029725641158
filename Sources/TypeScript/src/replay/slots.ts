/** Limits how many attempts work at once. One that only waits has no slot. */
export class Slots {
  onFree?: () => void;
  readonly #count: number;
  readonly #holders = new Set<object>();
  readonly #queue = new Map<object, (() => void)[]>();
  readonly #idle = new Set<object>();

  constructor(count: number) {
    this.#count = count;
  }

  /** Negative while attempts wait for a slot. */
  get free(): number {
    return this.#count - this.#holders.size - this.#queue.size;
  }

  get idleCount(): number {
    return this.#idle.size;
  }

  /** Also returns when the attempt is removed. */
  acquire(attempt: object): Promise<void> | undefined {
    this.#idle.delete(attempt);
    if (this.free > 0) this.#holders.add(attempt);
    if (this.#holders.has(attempt)) return undefined;
    const callers = this.#queue.get(attempt) ?? [];
    this.#queue.set(attempt, callers);
    return new Promise((resolve) => callers.push(resolve));
  }

  markIdle(attempt: object): void {
    if (!this.#idle.has(attempt)) this.remove(attempt);
    this.#idle.add(attempt);
  }

  remove(attempt: object): void {
    this.#idle.delete(attempt);
    this.#dequeue(attempt);
    const [next] = this.#queue.keys();
    if (this.#holders.delete(attempt) && next) {
      this.#holders.add(next);
      this.#dequeue(next);
    }
    this.onFree?.();
  }

  #dequeue(attempt: object): void {
    for (const resume of this.#queue.get(attempt) ?? []) resume();
    this.#queue.delete(attempt);
  }
}

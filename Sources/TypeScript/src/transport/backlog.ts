/** The checkpoints of one lease that its agent has not waited for. The flusher keeps every later write behind them. */

const LONGEST_BODY_BYTES = 32 << 10;
const MOST_WRITES = 64;
const MOST_BYTES = 256 << 10;

/** Lets an outcome go into the backlog. */
export interface Ahead {
  /** Whether its function has taken long enough to have called a model. */
  isSlow: boolean;
}

export class Backlog {
  /** The error of the first write that was not stored. The agent may have used its value, so the attempt must end. */
  failure: unknown;
  readonly #onFailure: (error: unknown) => void;
  #count = 0;
  #bytes = 0;
  /** Writes end in order, so each of these stands for all before it. Neither rejects. */
  #last?: Promise<void>;
  #lastSlow?: Promise<void>;

  constructor(onFailure: (error: unknown) => void) {
    this.#onFailure = onFailure;
  }

  hasRoomFor(bytes: number): boolean {
    return bytes <= LONGEST_BODY_BYTES && this.#count < MOST_WRITES && this.#bytes + bytes <= MOST_BYTES;
  }

  /**
   * Returns when the agent may have the value. A slow checkpoint waits for the slow one before it, so that a crash
   * loses at most one paid response that the agent has got.
   */
  async add(write: Promise<void>, bytes: number, { isSlow }: Ahead): Promise<void> {
    this.#count++;
    this.#bytes += bytes;
    this.#last = write
      .catch((error) => {
        if (this.failure) return;
        this.failure = error;
        this.#onFailure(error);
      })
      .then(() => {
        this.#count--;
        this.#bytes -= bytes;
      });
    if (!isSlow) return;
    const earlier = this.#lastSlow;
    this.#lastSlow = this.#last;
    await earlier;
    this.throwIfFailed();
  }

  /** Waits for the writes so far, and throws if one was not stored. */
  async committed(): Promise<void> {
    await this.#last;
    this.throwIfFailed();
  }

  throwIfFailed(): void {
    if (this.failure) throw this.failure;
  }
}

/** The checkpoint that takes the messages which were offered to the running turn. */

import { withFiles } from "../values/file.ts";
import type { Json } from "../values/json.ts";
import type { Attempt } from "./attempt.ts";
import { Command } from "./commands.ts";
import type { Key } from "./names.ts";
import type { Content } from "./operation.ts";
import type { Call, Outcome } from "./tree.ts";

export class NewMessages extends Command {
  /** A changed agent may look for messages more often than the recorded one. */
  readonly valueWithoutRecord: Json = [];
  readonly #attempt: Attempt;

  constructor(attempt: Attempt, key: Key | undefined) {
    super(attempt, "(messages)", "new_messages", {}, key);
    this.#attempt = attempt;
  }

  /** It may also look less often, so a backtest must not count the record as an effect. */
  prepare({ notes }: Call): void {
    if (this.#attempt.lease.job.recorded) Object.assign(notes, { isReadOnly: true, transcript: "" });
  }

  override outcomeOf({ value }: Content): Outcome {
    return { value: withFiles(value, this.#attempt.files).map(({ message }: Json) => message) };
  }
}

/** The documents of the worker protocol, as far as the package reads them. */

import type { FileReference } from "../values/file.ts";
import type { Json } from "../values/json.ts";

export interface Job {
  lease: string;
  task_id: string;
  parent_id?: string | null;
  step: string;
  agent: string;
  attempt: number;
  title: string;
  description: string;
  task_type: string;
  target: string | null;
  created_by: string;
  customer?: string | null;
  parameters: Record<string, Json>;
  inputs: Record<string, Json>;
  files?: FileReference[];
  idempotency_key: string;
  prompt: string;
  model: string;
  deadline: string | null;
  budget_left_usd: number | null;
  traceparent: string | null;
  replay_model_calls?: boolean;
  cancel_grace_seconds?: number;
  cancelling?: boolean;
  dry_replay?: boolean;
  recorded?: boolean;
  features?: string[];
  /** Which of `prompt` and `model` replace the values of a worker with a version. */
  overrides?: string[];
  backtest?: { backtest_id: string; model_checkpoints: string[] };
  has_checkpoints?: boolean;
  deferred?: boolean;
  conversation?: { public?: boolean; start?: TurnStart; history_tail?: Json[] } | null;
}

export interface TurnStart {
  key: string;
  turn: number;
  sender: string;
  message: Json;
  files?: FileReference[];
  context?: Json;
  state: Json;
  history_length: number;
  directory?: { key: string; packs: string[] };
  unfinished_turns: {
    task_id: string;
    status: string;
    sender: string;
    message: Json;
    files?: FileReference[];
    checkpoints: { name: string; value: Json }[];
    omitted_checkpoints: number;
  }[];
}

export interface Checkpoint {
  name: string;
  call?: string | null;
  sequence: number;
  value?: Json;
  value_bytes?: number;
  error?: Json;
  pending?: boolean;
  discarded?: boolean;
  follows_dropped_message?: boolean;
  once?: "started" | "unknown" | "settled";
  directory?: { packs: readonly string[] };
}

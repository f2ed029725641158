/** The errors of the package. This file also runs in browsers. */

import { brand } from "./values/brands.ts";

/** An RFC 9457 document. */
export interface Problem {
  /** A URI that ends with the error's code. */
  type?: string;
  /** The kind of error in words. */
  title?: string;
  /** What has failed in this request. */
  detail?: string;
  /** Each invalid `field`, with a `message`. */
  errors?: { field: string; message: string }[];
}

/** A call to the cluster has failed. */
export class AmasError extends Error {
  override name = "AmasError";
}

/** No endpoint has served the call in time. A write may still take effect. */
export class Unavailable extends AmasError {
  override name = "Unavailable";
}

/** An error response. Match on `code`, such as `not_found`. */
export class APIError extends AmasError {
  override name = "APIError";
  /** The HTTP status. */
  readonly status: number;
  /** The last segment of the problem's `type`. */
  readonly code: string;
  /** The response's whole document. */
  readonly problem: Problem;

  /**
   * Creates the error.
   * @param status The HTTP status.
   * @param problem The response's document.
   */
  constructor(status: number, problem: Problem) {
    const code = problem.type?.split("/").at(-1) ?? "";
    const fields = problem.errors?.map((entry) => `${entry.field}: ${entry.message}`).join("; ");
    super(`${status} ${code}: ${fields || problem.detail || problem.title}`);
    this.status = status;
    this.code = code;
    this.problem = problem;
  }
}

/** The key is invalid (401) or lacks a permission (403). */
export class AccessDenied extends APIError {
  override name = "AccessDenied";
}

export function apiError(status: number, problem: Problem): APIError {
  return status === 401 || status === 403 ? new AccessDenied(status, problem) : new APIError(status, problem);
}

/** Throw it in an agent to fail the step without another attempt. */
export class NonRetryableError extends Error {
  override name = "NonRetryableError";
}

/** Throw it in an agent to set the delay before the next attempt. It counts as a failure. */
export class RetryLater extends Error {
  override name = "RetryLater";
  /** May be the text of a `Retry-After` header. If it is no number, the default backoff applies. */
  readonly seconds: number | string | null | undefined;

  /**
   * Creates the error.
   * @param message The attempt's error message.
   * @param seconds The delay. Without it, the default backoff applies.
   * @param options Its `cause`.
   */
  constructor(message: string, seconds?: number | string | null, options?: ErrorOptions) {
    super(message, options);
    this.seconds = seconds;
  }
}

/** An approval request was rejected or has timed out. Uncaught, it fails the step. */
export class Rejected extends NonRetryableError {
  override name = "Rejected";
  /** The request's name. */
  readonly request: string;
  /** Who has rejected it, or null after the timeout. */
  readonly rejectedBy: string | null;
  /** The reason that they gave, or empty. */
  readonly reason: string;
  /** Whether the timeout has passed without a decision. */
  readonly timedOut: boolean;

  /**
   * Creates the error.
   * @param request The request's name.
   * @param rejectedBy Who has rejected it, or null for a timeout.
   * @param reason The reason that they gave.
   */
  constructor(request: string, rejectedBy: string | null, reason: string) {
    const outcome = rejectedBy === null ? "has timed out" : `was rejected by ${rejectedBy}`;
    super(`the approval request "${request}" ${outcome}${reason ? `: ${reason}` : ""}`);
    this.request = request;
    this.rejectedBy = rejectedBy;
    this.reason = reason;
    this.timedOut = rejectedBy === null;
  }
}

/**
 * The function of a checkpoint with `once` had started, but its outcome is not stored. It is not called again. Catch it
 * to check with the receiver. Uncaught, it fails the step until a user settles it.
 */
export class OutcomeUnknown extends NonRetryableError {
  override name = "OutcomeUnknown";
  /** The checkpoint's name. */
  readonly checkpoint: string;

  /**
   * Creates the error.
   * @param checkpoint The checkpoint's name.
   */
  constructor(checkpoint: string) {
    super(`the outcome of the checkpoint "${checkpoint}" is unknown: an earlier attempt had started it`);
    this.checkpoint = checkpoint;
  }
}

/** The task was cancelled, and the agent may compensate. Throw it again to end the task as cancelled. */
export class Cancelled extends Error {
  override name = "Cancelled";

  constructor() {
    super("the task was cancelled");
  }
}

/** Unwinds an agent whose attempt has ended. Catching it changes nothing, because nothing more is stored. */
export class Interrupted extends Error {
  override name = "Interrupted";
}

/** A replay has left the stored path. It ends the attempt, and is never thrown in an agent. */
export class Diverged extends NonRetryableError {}

brand({ AmasError, Unavailable, APIError, AccessDenied });
brand({ NonRetryableError, RetryLater, Rejected, OutcomeUnknown, Cancelled, Interrupted, Diverged });

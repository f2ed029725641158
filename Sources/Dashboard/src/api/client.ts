import { Store } from "../store";
import { ApiError, asApiError, type Operation, type Options, type Reply, send } from "./http";
import { credential, refresh } from "./session";

/** Set while a request waits for the user to enter their password again; call it with whether they did. */
export const passwordRequest = new Store<((isConfirmed: boolean) => void) | undefined>(undefined);

/** False while the health check reports no leader. */
export const hasQuorum = new Store(true);

/** Counts this tab's writes, so that every view reloads after one. */
export const writeCount = new Store(0);

const storesNothing: Operation[] = ["POST /api/v1/auth/ws-ticket", "POST /api/v1/predict/task"];

function confirmPassword(): Promise<boolean> {
  return new Promise((resolve) =>
    passwordRequest.set((isConfirmed) => {
      passwordRequest.set(undefined);
      resolve(isConfirmed);
    }),
  );
}

/** Runs a request with the user's token, and once more if the token had to be renewed. */
export async function withCredential<Result>(request: (token: string) => Promise<Result>): Promise<Result> {
  const used = credential.get();
  if (!used) throw new ApiError(401, "unauthenticated", "You are logged out");
  try {
    return await request(used.token);
  } catch (error) {
    const { code } = asApiError(error);
    if (code === "unauthenticated") await refresh(used);
    else if (code !== "login_too_old" || !(await confirmPassword())) throw error;
    const renewed = credential.get();
    if (!renewed) throw error;
    return request(renewed.token);
  }
}

function authenticated<O extends Operation>(operation: O, options: Options<O>): Promise<Reply<O>> {
  return withCredential((token) => send(operation, options, token));
}

/** Calls the API as the logged-in user. A write with an idempotency key is repeated if its outcome is unknown. */
export async function api<O extends Operation>(operation: O, options: Options<O>): Promise<Reply<O>> {
  try {
    return await authenticated(operation, options);
  } catch (error) {
    const isUnknown = ["unreachable", "outcome_unknown"].includes(asApiError(error).code);
    if (!isUnknown || !("idempotencyKey" in options)) throw error;
    return await authenticated(operation, options);
  } finally {
    if (!operation.startsWith("GET ") && !storesNothing.includes(operation)) writeCount.set(writeCount.get() + 1);
  }
}

type ConsistentRead = {
  [O in Operation]: Options<O> extends { query?: infer Query }
    ? "consistency" extends keyof Query
      ? O
      : never
    : never;
}[Operation];

/**
 * Reads state that includes every event received so far, whichever node responds. Without a quorum it reads the
 * responding node's state.
 */
export async function read<O extends ConsistentRead>(operation: O, options: Options<O>): Promise<Reply<O>> {
  const attempt = (consistency: string): Promise<Reply<O>> =>
    api(operation, { ...options, query: { ...(options as { query?: object }).query, consistency } });
  if (!hasQuorum.get()) return attempt("stale");
  return attempt("strong").catch((error: ApiError) => {
    if (!["no_quorum", "read_timeout"].includes(error.code)) throw error;
    return attempt("stale");
  });
}

/** Follows the cursors of a list to its end. */
export async function allPages<Page extends { next_cursor: string | null }, Item>(
  page: (query: { limit: number; cursor?: string }) => Promise<Page>,
  items: (page: Page) => Item[],
): Promise<Item[]> {
  const all: Item[] = [];
  let cursor: string | undefined;
  do {
    const next = await page({ limit: 1000, cursor });
    all.push(...items(next));
    cursor = next.next_cursor ?? undefined;
  } while (cursor);
  return all;
}

import { Store, useStore } from "../store";
import { ApiError, asApiError, send } from "./http";
import type { Schemas } from "./schema";

export type Account = Schemas["Account"];
export type Permission = NonNullable<Schemas["NewAPIKey"]["scopes"]>[number];

export type Session =
  | { state: "loading" }
  | { state: "anonymous"; notice?: string; hasLoggedOut?: boolean }
  | { state: "active"; account: Account };

/** An access token, which lives only in memory, or an API key, which has no `refreshAt`. */
interface Credential {
  token: string;
  refreshAt?: number;
}

type TabMessage = { type: "credential"; credential: Credential } | { type: "logout" } | { type: "request_key" };

export const session = new Store<Session>({ state: "loading" });
export const credential = new Store<Credential | undefined>(undefined);

const keyItem = "amas.api_key";
const tabs = new BroadcastChannel("amas.session");
let refreshTimer: number | undefined;
let refreshing: Promise<void> | undefined;

function broadcast(message: TabMessage): void {
  tabs.postMessage(message);
}

function hold(next: Credential | undefined): void {
  clearTimeout(refreshTimer);
  if (next && !next.refreshAt) sessionStorage.setItem(keyItem, next.token);
  else sessionStorage.removeItem(keyItem);
  // With the jitter one tab is first; its new token restarts the timers of the others.
  if (next?.refreshAt)
    refreshTimer = setTimeout(refreshInBackground, next.refreshAt - Date.now() + Math.random() * 2000);
  credential.set(next);
}

function share(next: Credential): void {
  hold(next);
  broadcast({ type: "credential", credential: next });
}

function fromLogin(login: Schemas["Session"]): Credential {
  return { token: login.access_token, refreshAt: Date.now() + login.expires_in * 800 };
}

function end(hasLoggedOut: boolean, notice?: string): void {
  hold(undefined);
  session.set({ state: "anonymous", notice, hasLoggedOut });
}

function expire(): void {
  end(false, session.get().state === "active" ? "Your login has expired or was revoked. Log in again." : undefined);
}

async function exchangeCookie(stale: Credential | undefined): Promise<void> {
  if (credential.get() !== stale) return;
  const login = await send("POST /api/v1/auth/session/refresh", {}).catch((error: ApiError) => {
    if (error.status === 401) return null;
    throw error;
  });
  // A logout or another tab's login took place meanwhile.
  if (credential.get() !== stale) return;
  if (login) share(fromLogin(login));
  else expire();
}

/** Without TLS browsers have no locks; the server's tolerance of a repeated refresh then covers concurrent tabs. */
function exchangeInOneTab(stale: Credential | undefined): Promise<void> {
  if (!navigator.locks) return exchangeCookie(stale);
  return new Promise((resolve, reject) => {
    const stop = credential.subscribe(resolve);
    async function exchange(): Promise<void> {
      if (credential.get() !== stale) return;
      await exchangeCookie(stale);
      // The next tab would get the lock before it gets the message with the new token.
      if (stale) await new Promise((resume) => setTimeout(resume, 1000));
    }
    navigator.locks.request("amas.refresh", exchange).then(resolve, reject).finally(stop);
  });
}

/** Replaces a credential that the server rejected or that expires soon; ends the session if there is no replacement. */
export function refresh(stale: Credential | undefined): Promise<void> {
  if (stale && !stale.refreshAt) return Promise.resolve(credential.get() === stale ? expire() : undefined);
  refreshing ??= exchangeInOneTab(stale)
    .catch((error: unknown) => {
      // Retry soon: if the refresh took effect, the server accepts its repetition for ten seconds only.
      clearTimeout(refreshTimer);
      if (stale) refreshTimer = setTimeout(refreshInBackground, 2000);
      throw error;
    })
    .finally(() => {
      refreshing = undefined;
    });
  return refreshing;
}

function refreshInBackground(): void {
  refresh(credential.get()).catch(() => undefined);
}

/** A stale read, so that it works without a quorum. */
function readAccount(token: string): Promise<Account> {
  return send("GET /api/v1/auth/me", { query: { consistency: "stale" } }, token);
}

/** Reads the caller's permissions, which change with their roles. */
export async function loadAccount(): Promise<void> {
  const current = credential.get();
  if (!current) return;
  try {
    const account = await readAccount(current.token);
    if (credential.get()) session.set({ state: "active", account });
  } catch (error) {
    if (asApiError(error).status !== 401) throw error;
    await refresh(current);
    if (credential.get() && session.get().state !== "active") throw error;
  }
}

export async function logIn(name: string, password: string): Promise<void> {
  share(fromLogin(await send("POST /api/v1/auth/session", { body: { name, password } })));
  await loadAccount();
}

export async function logInWithKey(key: string): Promise<void> {
  if (!/^[!-~]+$/.test(key)) throw new ApiError(401, "unauthenticated", "An API key has only visible ASCII characters");
  const account = await readAccount(key).catch((error: ApiError) => {
    if (error.status === 403) error.message = "The dashboard needs a key with the scope account:use";
    if (error.status === 401) error.message = "The API key is wrong, expired or revoked";
    throw error;
  });
  share({ token: key });
  session.set({ state: "active", account });
}

export async function logOut(): Promise<void> {
  let notice: string | undefined;
  try {
    await send("DELETE /api/v1/auth/session", {});
  } catch (error) {
    if (credential.get()?.refreshAt) {
      // Without a node's response the cookie is still there, and a reload would log in again.
      if (asApiError(error).code === "unreachable") throw error;
      notice = "This browser is logged out, but the cluster could not revoke the login.";
    }
  }
  broadcast({ type: "logout" });
  end(true, notice);
}

/** Continues the session of an earlier page load, or of another tab. */
export async function restoreSession(): Promise<void> {
  const key = sessionStorage.getItem(keyItem);
  try {
    if (key) hold({ token: key });
    else if (!credential.get()) await refresh(undefined);
    if (credential.get()) await loadAccount();
    else broadcast({ type: "request_key" });
  } catch (error) {
    if (session.get().state === "active") return;
    const { message, isTemporary, status, code } = asApiError(error);
    const cause = code === "no_quorum" ? "the cluster has no quorum" : message;
    const retries = isTemporary || status === 401;
    session.set({
      state: "anonymous",
      notice: `Cannot resume your login: ${cause}.${retries ? " Retrying. The operator key works without a quorum." : ""}`,
    });
    if (retries) setTimeout(() => session.get().state === "active" || restoreSession(), 2000);
  }
}

tabs.onmessage = ({ data }: MessageEvent<TabMessage>): void => {
  const current = credential.get();
  if (data.type === "logout") end(true);
  else if (data.type === "request_key") {
    if (current && !current.refreshAt) broadcast({ type: "credential", credential: current });
  } else {
    hold(data.credential);
    loadAccount().catch(restoreSession);
  }
};

export function useAccount(): Account & { may: (anyOf: Permission | Permission[]) => boolean } {
  const current = useStore(session);
  // A page can render once more between a logout and its removal.
  const account: Account =
    current.state === "active"
      ? current.account
      : { name: "", credential: { kind: "login" }, permissions: [], user: null };
  return { ...account, may: (anyOf) => [anyOf].flat().some((one) => account.permissions.includes(one)) };
}

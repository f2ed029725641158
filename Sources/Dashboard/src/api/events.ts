import { Store } from "../store";
import { api } from "./client";
import { credential, loadAccount } from "./session";

export type Channel = "tasks" | "agents" | "providers" | "cluster" | `task:${string}`;

/** Called for each event, and without a name whenever a subscription starts, resumes or has lost events. */
export type Listener = (event?: string) => void;

interface Subscription {
  listeners: Set<Listener>;
  since?: { epoch: string; offset: string };
}

interface ServerMessage {
  type: string;
  channel?: Channel;
  event?: string;
  epoch?: string;
  offset?: string;
}

export const connection = new Store<"connecting" | "live" | "reconnecting">("connecting");

/** A node that is silent for a whole interval after a ping counts as lost. */
const pingMilliseconds = 3000;
const subscriptions = new Map<Channel, Subscription>();
let socket: WebSocket | undefined;

function transmit(message: object): void {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
}

export function subscribe(channel: Channel, listener: Listener): () => void {
  const subscription = subscriptions.get(channel) ?? { listeners: new Set<Listener>() };
  if (!subscriptions.has(channel)) transmit({ type: "subscribe", channel });
  subscriptions.set(channel, subscription);
  subscription.listeners.add(listener);
  return () => {
    subscription.listeners.delete(listener);
    if (subscription.listeners.size > 0) return;
    subscriptions.delete(channel);
    transmit({ type: "unsubscribe", channel });
  };
}

function receive({ type, channel, event, epoch, offset }: ServerMessage): void {
  const subscription = channel && subscriptions.get(channel);
  if (!subscription || !["event", "subscribed", "reset"].includes(type)) return;
  if (epoch && offset) subscription.since = { epoch, offset };
  for (const listener of subscription.listeners) listener(event);
}

/** Runs one connection and resolves when it is lost or stopped. */
function serve(ticket: string, stop: AbortSignal, onOpen: () => void): Promise<void> {
  return new Promise((resolve) => {
    const own = new WebSocket(`${location.origin.replace(/^http/, "ws")}/api/v1/ws?ticket=${ticket}`);
    socket = own;
    let isSilent = false;
    const watchdog = setInterval(() => {
      if (isSilent) return finish();
      isSilent = true;
      transmit({ type: "ping" });
    }, pingMilliseconds);
    const stopRenewing = credential.subscribe(() => {
      const current = credential.get();
      if (current?.refreshAt) transmit({ type: "refresh", token: current.token });
    });
    function finish(): void {
      clearInterval(watchdog);
      stopRenewing();
      stop.removeEventListener("abort", finish);
      own.onclose = own.onmessage = own.onopen = null;
      own.close();
      resolve();
    }
    stop.addEventListener("abort", finish);
    own.onclose = finish;
    own.onopen = () => {
      isSilent = false;
      for (const [channel, { since }] of subscriptions) transmit({ type: "subscribe", channel, since });
      onOpen();
    };
    own.onmessage = ({ data }: MessageEvent<string>) => {
      isSilent = false;
      receive(JSON.parse(data));
    };
  });
}

/** Keeps the tab's one WebSocket connected until `stop`; each channel resumes from its last offset. */
export async function followEvents(stop: AbortSignal): Promise<void> {
  let failures = 0;
  let liveTimer: number | undefined;
  connection.set("connecting");
  while (!stop.aborted) {
    const reply = await api("POST /api/v1/auth/ws-ticket", {}).catch(() => undefined);
    if (reply && !stop.aborted) {
      await serve(reply.ticket, stop, () => {
        failures = 0;
        // Most reconnections are over before a person could read the indicator.
        liveTimer = setTimeout(() => connection.set("live"), connection.get() === "reconnecting" ? 1000 : 0);
      });
    }
    clearTimeout(liveTimer);
    if (stop.aborted) return;
    connection.set("reconnecting");
    // The server also closes the socket when the login is revoked or loses a role.
    await loadAccount().catch(() => undefined);
    await new Promise((resume) => setTimeout(resume, Math.min(200 * 2 ** failures++, 3000) * (0.5 + Math.random())));
  }
}

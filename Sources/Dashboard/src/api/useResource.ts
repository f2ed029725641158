import { useEffect, useRef, useState } from "react";
import { writeCount } from "./client";
import { type Channel, connection, subscribe } from "./events";
import { type ApiError, asApiError } from "./http";

/** `data` is the last successful read; it stays while a later one fails. */
export interface Resource<Data> {
  data?: Data;
  error?: ApiError;
  reload: () => void;
}

interface Updates {
  /** Reload after events on this channel. */
  channel?: Channel;
  /** Whether `task_progress` events cause a reload. */
  followsProgress?: boolean;
  /** Reload at this interval, for data that changes without an event. */
  pollSeconds?: number;
  /** The shortest time between two reads. */
  throttleSeconds?: number;
}

const retryMilliseconds = 2000;

/**
 * Loads data and keeps it current. Events are not applied to the data: they trigger a new read, so a view always shows
 * one consistent server state, and no event can add a row twice. Reads are serial and throttled, however many events
 * arrive, and pause in a hidden tab.
 *
 * @param key identifies what `load` reads. A new key discards the data; `undefined` loads nothing.
 */
export function useResource<Data>(
  key: string | undefined,
  load: () => Promise<Data>,
  { channel, followsProgress = false, pollSeconds, throttleSeconds = 0.25 }: Updates = {},
): Resource<Data> {
  const [state, setState] = useState<{ key?: string; data?: Data; error?: ApiError }>({});
  const latestLoad = useRef(load);
  latestLoad.current = load;
  const reload = useRef((): void => undefined);

  useEffect(() => {
    if (key === undefined) return;
    let isActive = true;
    let isBusy = false;
    let isOutdated = false;
    let timer: number | undefined;

    async function run(): Promise<void> {
      isBusy = true;
      isOutdated = false;
      clearTimeout(timer);
      const start = performance.now();
      let wait = pollSeconds && pollSeconds * 1000;
      try {
        const data = await latestLoad.current();
        if (isActive) setState({ key, data });
        // Slow reads get longer pauses, so that open tabs do not add to an overload.
        await pause(Math.max(throttleSeconds * 1000, Math.min(2 * (performance.now() - start), 3000)));
      } catch (cause) {
        const error = asApiError(cause);
        if (isActive)
          setState((old) => ({ key, error, data: old.key === key && error.isTemporary ? old.data : undefined }));
        if (error.isTemporary) wait = retryMilliseconds;
        await pause(throttleSeconds * 1000);
      }
      isBusy = false;
      if (!isActive) return;
      // Without the socket no event announces a change.
      if (channel && connection.get() === "reconnecting") wait = retryMilliseconds;
      if (isOutdated) invalidate();
      else if (wait) timer = setTimeout(invalidate, wait);
    }

    function invalidate(): void {
      isOutdated = true;
      if (!isBusy && !document.hidden) void run();
    }

    const onVisible = (): void => void (isOutdated && invalidate());
    const stops = [
      writeCount.subscribe(invalidate),
      connection.subscribe(() => connection.get() === "reconnecting" && invalidate()),
    ];
    if (channel)
      stops.push(subscribe(channel, (event) => (followsProgress || event !== "task_progress") && invalidate()));
    document.addEventListener("visibilitychange", onVisible);
    reload.current = invalidate;
    void run();
    return () => {
      isActive = false;
      clearTimeout(timer);
      document.removeEventListener("visibilitychange", onVisible);
      for (const stop of stops) stop();
    };
  }, [key, channel, followsProgress, pollSeconds, throttleSeconds]);

  const { data, error } = state.key === key ? state : { data: undefined, error: undefined };
  return { data, error, reload: () => reload.current() };
}

export function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

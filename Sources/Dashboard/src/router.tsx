import type { AnchorHTMLAttributes, MouseEvent, ReactElement } from "react";
import { Store, useStore } from "./store";

const base = "/ui";
const address = new Store(location.pathname + location.search);
const sync = (): void => address.set(location.pathname + location.search);
addEventListener("popstate", sync);
// The browser would restore the position before the page has its data.
history.scrollRestoration = "manual";
const restoreMilliseconds = 3000;

/** @param to a path below `/ui`, with its query */
export function navigate(to: string, { replace = false } = {}): void {
  history.replaceState({ scrollY }, "");
  history[replace ? "replaceState" : "pushState"](null, "", base + to);
  sync();
}

/** Scrolls to where the user has left this entry of the history, as its content loads. Returns a function to stop. */
export function restoreScroll(): () => void {
  const top: number = history.state?.scrollY ?? 0;
  const observer = new ResizeObserver(scroll);
  const stop = (): void => observer.disconnect();
  function scroll(): void {
    scrollTo(0, top);
    if (scrollY >= top - 1) stop();
  }
  observer.observe(document.body);
  scroll();
  setTimeout(stop, restoreMilliseconds);
  return stop;
}

export function useLocation(): { path: string; query: URLSearchParams } {
  const url = new URL(useStore(address), location.origin);
  return { path: url.pathname.slice(base.length).replace(/(.)\/$/, "$1"), query: url.searchParams };
}

/** The current path with changed query parameters; an empty value removes one. */
export function withQuery(changes: Record<string, string | undefined>): string {
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }
  return location.pathname.slice(base.length) + (`${query}` ? `?${query}` : "");
}

export function taskPath(id: string): string {
  return `/tasks/${encodeURIComponent(id)}`;
}

export function Link({ to, ...rest }: { to: string } & AnchorHTMLAttributes<HTMLAnchorElement>): ReactElement {
  function follow(event: MouseEvent): void {
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    navigate(to);
  }
  return <a {...rest} href={base + to} onClick={follow} />;
}

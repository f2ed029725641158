import { createContext, type ReactElement, type ReactNode, useContext, useEffect, useRef, useState } from "react";
import { api, hasQuorum, passwordRequest, read } from "../api/client";
import { type Channel, connection, followEvents, subscribe } from "../api/events";
import { send } from "../api/http";
import type { Schemas } from "../api/schema";
import { loadAccount, logIn, logOut, type Permission, useAccount } from "../api/session";
import { type Resource, useResource } from "../api/useResource";
import { componentName, sentence } from "../format";
import { Link, restoreScroll, useLocation } from "../router";
import { useStore } from "../store";
import { theme, toggleTheme } from "../theme";
import { ActionButton, Dialog } from "./Dialog";
import { ErrorBoundary, Notice, Toast } from "./Feedback";
import { Field } from "./Form";
import { Logo } from "./Values";

/** An entry of the navigation. */
export interface Section {
  path: string;
  group: string;
  label: string;
  /** One of a list is enough. */
  permission: Permission | Permission[];
  /** An SVG path in a 24 by 24 box. */
  icon: string;
}

const HealthContext = createContext<Resource<Schemas["Health"]>>({ reload: () => undefined });

export function useHealth(): Resource<Schemas["Health"]> {
  return useContext(HealthContext);
}

/** The frame around every page of a logged-in user. It owns the WebSocket and the health check. */
export function Shell({ sections, children }: { sections: Section[]; children: ReactNode }): ReactElement {
  const { may } = useAccount();
  const { path } = useLocation();
  const health = useResource("health", () => send("GET /api/v1/health", {}), { pollSeconds: 3 });
  useEffect(() => hasQuorum.set(health.data?.status !== "down"), [health.data]);

  // The server closes a socket without a subscription, so hold the quietest permitted channel.
  const channel: Channel | false = may("provider:read")
    ? "providers"
    : may("cluster:read")
      ? "cluster"
      : may("task:read") && "tasks";
  useEffect(() => {
    if (!channel) {
      // No socket reports a revocation.
      const timer = setInterval(() => loadAccount().catch(() => undefined), 5000);
      return () => clearInterval(timer);
    }
    const stop = new AbortController();
    stop.signal.addEventListener(
      "abort",
      subscribe(channel, () => undefined),
    );
    void followEvents(stop.signal);
    return () => stop.abort();
  }, [channel]);

  const [isMenuOpen, setMenuOpen] = useState(false);
  const main = useRef<HTMLElement>(null);
  const shownPath = useRef(path);
  useEffect(() => {
    if (shownPath.current === path) return;
    shownPath.current = path;
    main.current?.focus({ preventScroll: true });
    setMenuOpen(false);
    return restoreScroll();
  }, [path]);

  return (
    <div className="shell">
      <header className={isMenuOpen ? "sidebar open" : "sidebar"}>
        <a className="skip" href="#main">
          Skip to content
        </a>
        <div className="brand">
          <Logo /> AMAS {channel && <ConnectionState />}
        </div>
        <button type="button" className="menu" aria-expanded={isMenuOpen} onClick={() => setMenuOpen(!isMenuOpen)}>
          Menu
        </button>
        <Navigation sections={sections} />
        <AccountMenu />
      </header>
      <main id="main" ref={main} tabIndex={-1}>
        <Outages health={health} />
        <HealthContext.Provider value={health}>
          <ErrorBoundary key={path}>{children}</ErrorBoundary>
        </HealthContext.Provider>
        <PasswordPrompt />
        <Toast />
      </main>
    </div>
  );
}

function ConnectionState(): ReactElement {
  const state = useStore(connection);
  return (
    <output
      aria-label="Connection"
      className={`badge dot ${{ live: "good", connecting: "neutral", reconnecting: "warning" }[state]}`}
    >
      {state}
    </output>
  );
}

function Navigation({ sections }: { sections: Section[] }): ReactElement {
  const { may } = useAccount();
  const { path } = useLocation();
  const approvals = useResource(
    may("task:approve") && may("task:read") ? "approvals" : undefined,
    () => read("GET /api/v1/tasks", { query: { status: "waiting_approval", detail: "summary", limit: 1 } }),
    { pollSeconds: 5 },
  ).data?.total;
  const uncertain = useResource(
    may("integration:read") ? "uncertain deliveries" : undefined,
    () => api("GET /api/v1/deliveries", { query: { status: "uncertain", limit: 1 } }),
    { pollSeconds: 5 },
  ).data?.total;
  const waiting = (approvals ?? 0) + (uncertain ?? 0);
  const permitted = sections.filter((section) => may(section.permission));
  const link = (section: Section): ReactElement => (
    <Link
      key={section.path}
      to={section.path}
      aria-current={`/${path.split("/")[1]}` === section.path ? "page" : undefined}
    >
      <svg viewBox="0 0 24 24" aria-hidden="true">
        <path d={section.icon} />
      </svg>
      {section.label}
      {section.path === "/inbox" && waiting > 0 && (
        <span className="count" title="Tasks awaiting approval, and uncertain deliveries">
          {waiting}
        </span>
      )}
    </Link>
  );
  return (
    <nav aria-label="Main">
      {[...new Set(permitted.map((section) => section.group))].map((group) => (
        <div key={group}>
          <p className="group">{group}</p>
          {permitted.filter((section) => section.group === group).map(link)}
        </div>
      ))}
    </nav>
  );
}

function AccountMenu(): ReactElement {
  const { name, credential, user } = useAccount();
  return (
    <div className="account">
      <div className="identity">
        <span className="strong">{name}</span>
        <span className="muted small block">{credential.kind === "login" ? user?.roles.join(", ") : "API key"}</span>
      </div>
      <button type="button" className="small" onClick={toggleTheme}>
        {useStore(theme) === "dark" ? "Light theme" : "Dark theme"}
      </button>
      <ActionButton className="small" label="Log out" onClick={() => logOut().then(() => undefined)} />
    </div>
  );
}

function Outages({ health }: { health: Resource<Schemas["Health"]> }): ReactElement {
  const { may } = useAccount();
  const unhealthy = health.data?.components.filter(({ status }) => status !== "ok") ?? [];
  const store = unhealthy.find(({ name }) => name === "postgresql");
  const isDown = health.data?.status === "down";
  // Only an operator can act on the other components. All users find them on the overview.
  const others = unhealthy.filter(({ name }) => name !== "postgresql" && !(name === "cluster" && isDown));
  if (health.error)
    return <Notice tone="bad">No node is reachable. The page shows the last data and keeps retrying.</Notice>;
  return (
    <>
      {isDown && (
        <Notice tone="bad">
          <strong>The cluster has no quorum.</strong> Changes and live updates are unavailable until a majority of the
          voters elects a leader. The page shows the last state of {health.data?.node ?? "this node"}.
        </Notice>
      )}
      {store && (
        <Notice>
          <strong>PostgreSQL is {store.status === "down" ? "unavailable" : "degraded"}.</strong>{" "}
          {store.detail && sentence(store.detail)} Turns of idle conversations wait. Statistics, notifications and older
          tasks may be missing.
        </Notice>
      )}
      {may("cluster:read") &&
        others.map(({ name, status, detail }) => (
          <Notice key={name}>
            <strong>
              {componentName(name)}: {status}.
            </strong>{" "}
            {detail && sentence(detail)}
          </Notice>
        ))}
    </>
  );
}

/** Some operations need a login from the last few minutes. */
function PasswordPrompt(): ReactElement | null {
  const reply = useStore(passwordRequest);
  const { name, user } = useAccount();
  if (!reply) return null;
  const hasPassword = user?.has_password !== false;
  return (
    <Dialog
      title="Confirm that it is you"
      confirmLabel={hasPassword ? "Confirm" : "Log in again"}
      onClose={() => reply(false)}
      onConfirm={async (values) => {
        if (!hasPassword) return void location.assign("/api/v1/auth/oidc/login?dashboard=true");
        await logIn(name, values("password"));
        reply(true);
      }}
    >
      <p>This change needs a recent login.</p>
      {hasPassword && (
        <Field label="Your password">
          <input name="password" type="password" autoComplete="current-password" required />
        </Field>
      )}
    </Dialog>
  );
}

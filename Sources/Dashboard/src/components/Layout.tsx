import { type ReactElement, type ReactNode, useEffect, useId } from "react";
import { Link, useLocation, withQuery } from "../router";

interface Titled {
  title: string;
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({ title, subtitle, actions, children }: Titled & { subtitle?: ReactNode }): ReactElement {
  useEffect(() => {
    document.title = `${title} · AMAS`;
  }, [title]);
  return (
    <>
      <div className="page-header">
        <h1>{title}</h1>
        {actions && <div className="row">{actions}</div>}
        {subtitle && <div className="row muted subtitle">{subtitle}</div>}
      </div>
      {children}
    </>
  );
}

export function Card({ title, note, actions, children }: Titled & { note?: ReactNode }): ReactElement {
  const id = useId();
  return (
    <section className="card" aria-labelledby={id}>
      <div className="card-header">
        <div>
          <h2 id={id}>{title}</h2>
          {note && <p className="muted small">{note}</p>}
        </div>
        {actions && <div className="row">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

export function Stats({ children }: { children: ReactNode }): ReactElement {
  return <dl className="stats">{children}</dl>;
}

export function Stat({ label, value, note }: { label: string; value: ReactNode; note?: ReactNode }): ReactElement {
  return (
    <div className="stat">
      <dt>{label}</dt>
      <dd className="value">{value}</dd>
      {note && <dd className="muted small">{note}</dd>}
    </div>
  );
}

/** Labelled values; empty ones are left out. */
export function Facts({ items }: { items: Record<string, ReactNode> }): ReactElement {
  return (
    <dl className="facts">
      {Object.entries(items).map(
        ([label, value]) =>
          (value || value === 0) && (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

export interface Tab {
  id: string;
  label: string;
  count?: number;
  content: ReactNode;
}

/** Views of which one is shown. The choice is in the URL, as `tab`. */
export function Tabs({ label, tabs }: { label: string; tabs: Tab[] }): ReactElement {
  const chosen = useLocation().query.get("tab");
  const current = tabs.find((tab) => tab.id === chosen) ?? tabs[0];
  return (
    <>
      <nav className="tabs" aria-label={label}>
        {tabs.map((tab) => (
          <Link key={tab.id} to={withQuery({ tab: tab.id })} aria-current={tab === current ? "page" : undefined}>
            {tab.label} {!!tab.count && <span className="count">{tab.count}</span>}
          </Link>
        ))}
      </nav>
      {current?.content}
    </>
  );
}

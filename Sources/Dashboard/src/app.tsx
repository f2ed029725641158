import { type ReactElement, useEffect } from "react";
import { createRoot } from "react-dom/client";
import { restoreSession, session, useAccount } from "./api/session";
import { Empty } from "./components/Feedback";
import { Page } from "./components/Layout";
import { Shell } from "./components/Shell";
import { Link, navigate, useLocation } from "./router";
import { findRoute, loginPage, sections } from "./routes";
import { useStore } from "./store";
import "./styles/index.css";

function Redirect({ to }: { to: string }): null {
  useEffect(() => navigate(to, { replace: true }), [to]);
  return null;
}

function CurrentPage(): ReactElement {
  const { may } = useAccount();
  const route = findRoute(useLocation().path);
  const home = sections.find((section) => may(section.permission))?.path ?? "/access";
  if (route && may(route.permission)) return route.page;
  if (route?.path === "/") return <Redirect to={home} />;
  return (
    <Page title={route ? "Not permitted" : "Page not found"}>
      <Empty>
        {route && `This page needs the permission ${[route.permission].flat().join(" or ")}, which you do not have. `}
        <Link to={home}>Go to the start page</Link>
      </Empty>
    </Page>
  );
}

/** Where the user was going before the login; it survives the round trip to an identity provider. */
const destinationItem = "amas.destination";

function App(): ReactElement | null {
  const current = useStore(session);
  const { path } = useLocation();
  const isAtLogin = path === "/login";
  useEffect(() => {
    if (current.state === "anonymous" && !isAtLogin) {
      if (!current.hasLoggedOut) sessionStorage.setItem(destinationItem, path + location.search);
      navigate("/login", { replace: true });
    } else if (current.state === "active" && isAtLogin) {
      navigate(sessionStorage.getItem(destinationItem) ?? "/", { replace: true });
      sessionStorage.removeItem(destinationItem);
    }
  }, [current, isAtLogin, path]);

  if (current.state === "anonymous") return loginPage(current.notice);
  if (current.state === "loading" || isAtLogin) return <p className="boot">Loading…</p>;
  return (
    <Shell key={current.account.name} sections={sections}>
      <CurrentPage />
    </Shell>
  );
}

const root = document.getElementById("root");
if (root) createRoot(root).render(<App />);
void restoreSession();

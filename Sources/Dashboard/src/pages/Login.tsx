import { type ReactElement, useEffect, useState } from "react";
import { send } from "../api/http";
import { logIn, logInWithKey } from "../api/session";
import { useAction } from "../api/useAction";
import { useResource } from "../api/useResource";
import { ErrorNotice, Notice } from "../components/Feedback";
import { Field, type FormValues, onSubmit } from "../components/Form";
import { Logo } from "../components/Values";
import { useLocation } from "../router";

const oidcErrors: Record<string, string> = {
  unauthenticated: "The identity provider did not authenticate you, or the login took too long. Try again.",
  wrong_state: "Your user cannot be created in this cluster. Ask an administrator.",
};

export function Login({ notice }: { notice?: string }): ReactElement {
  const [usesKey, setUsesKey] = useState(false);
  const action = useAction();
  const methods = useResource("methods", () => send("GET /api/v1/auth/methods", {})).data;
  const oidcError = useLocation().query.get("oidc_error");
  useEffect(() => {
    document.title = "Log in · AMAS";
  }, []);
  const submit = (values: FormValues): Promise<boolean> =>
    action.run(() => (usesKey ? logInWithKey(values("key").trim()) : logIn(values("name").trim(), values("password"))));

  return (
    <main className="login">
      <form className="card stack" onSubmit={onSubmit(submit)}>
        <h1 className="brand">
          <Logo /> AMAS
        </h1>
        {notice && <Notice>{notice}</Notice>}
        {oidcError && (
          <Notice tone="bad">
            {Object.hasOwn(oidcErrors, oidcError) ? oidcErrors[oidcError] : "Single sign-on failed. Try again."}
          </Notice>
        )}
        {usesKey ? (
          <Field label="API key" hint="The key stays in this browser until you log out or close its tabs.">
            <input name="key" type="password" autoComplete="off" required />
          </Field>
        ) : (
          <>
            <Field label="Name">
              <input name="name" autoComplete="username" autoCapitalize="none" required />
            </Field>
            <Field label="Password">
              <input name="password" type="password" autoComplete="current-password" required />
            </Field>
          </>
        )}
        <ErrorNotice error={action.error} />
        <button type="submit" className="primary" aria-disabled={action.isBusy}>
          Log in
        </button>
        {methods?.oidc && (
          <a className="button" href="/api/v1/auth/oidc/login?dashboard=true">
            Use single sign-on
          </a>
        )}
        <button type="button" className="link" onClick={() => setUsesKey(!usesKey)}>
          {usesKey ? "Use a name and password" : "Use an API key"}
        </button>
        <p className="muted small">
          A new cluster has the user <code>admin</code>. <code>amas dev</code> and <code>./cluster/up</code> print where
          its password is.
        </p>
      </form>
    </main>
  );
}

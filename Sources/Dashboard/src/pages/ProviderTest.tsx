import { type ReactElement, useEffect, useId, useRef, useState } from "react";
import { api } from "../api/client";
import { type ApiError, asApiError } from "../api/http";
import type { Schemas } from "../api/schema";
import { ErrorNotice } from "../components/Feedback";
import { Badge } from "../components/Values";

type Check = Schemas["ProviderCheck"];

const kinds: Array<Check["check"]> = ["chat", "stream", "tools", "schema", "embeddings"];

/** A button that calls a provider once for each kind of request, as `amas providers test` does. */
export function ProviderTest({ id }: { id: string }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" className="small" aria-label={`Test ${id}`} onClick={() => setOpen(true)}>
        Test
      </button>
      {isOpen && <TestDialog id={id} onClose={() => setOpen(false)} />}
    </>
  );
}

/** Runs the checks in turn, because some accounts allow one call at a time. Unmounting skips the remaining ones. */
function useChecks(provider_id: string): { checks: Check[]; error?: ApiError } {
  const [checks, setChecks] = useState<Check[]>([]);
  const [error, setError] = useState<ApiError>();
  useEffect(() => {
    let isMounted = true;
    async function run(): Promise<void> {
      for (const check of kinds) {
        const result = await api("POST /api/v1/agents/ai-providers/{provider_id}/test", {
          path: { provider_id },
          body: { check },
        });
        if (!isMounted) return;
        setChecks((earlier) => [...earlier, result]);
      }
    }
    run().catch((failure) => setError(asApiError(failure)));
    return () => {
      isMounted = false;
    };
  }, [provider_id]);
  return { checks, error };
}

function TestDialog({ id, onClose }: { id: string; onClose: () => void }): ReactElement {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const { checks, error } = useChecks(id);
  useEffect(() => element.current?.showModal(), []);
  const running = error ? undefined : kinds[checks.length];
  return (
    <dialog ref={element} aria-labelledby={titleId} onClose={onClose}>
      <div className="stack">
        <h2 id={titleId}>Test of {id}</h2>
        <p className="muted">Each check is one small call, which the provider bills. It can take a minute.</p>
        <div className="stack" role="log" aria-label="Checks">
          {checks.map(({ check, status, detail, advice }) => (
            <p key={check}>
              <span className="strong">{check}</span> <Badge status={status} />{" "}
              {detail && <span className="small block">{detail}</span>}{" "}
              {advice && <span className="small strong block">To fix: {advice}</span>}
            </p>
          ))}
        </div>
        {running && <output className="muted">Testing {running}…</output>}
        <ErrorNotice error={error} />
        <div className="row end">
          <button type="button" onClick={() => element.current?.close()}>
            Close
          </button>
        </div>
      </div>
    </dialog>
  );
}

import type { ReactElement } from "react";

/** Whose a schedule or rule is, and why a revocation has paused it. */
export function Owner({ of }: { of: { owner: string; team?: string; paused_reason: string | null } }): ReactElement {
  return (
    <>
      {of.owner}
      {of.team && ` for ${of.team}`}
      {of.paused_reason && <span className="small error block">Paused because {of.paused_reason}</span>}
    </>
  );
}

import { type ReactElement, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { newIdempotencyKey } from "../api/http";
import { useAction } from "../api/useAction";
import { announce, describe, ErrorNotice } from "./Feedback";
import { type FormValues, onSubmit } from "./Form";

/** Does the work, and may return a message that confirms it. */
type Work = (values: FormValues, idempotencyKey: string) => Promise<string | undefined>;

interface DialogProps {
  title: string;
  confirmLabel: string;
  isDestructive?: boolean;
  onConfirm: Work;
  onClose: () => void;
  children?: ReactNode;
}

/** A modal form. It closes when the work succeeds; after an error it keeps the input. */
export function Dialog({
  title,
  confirmLabel,
  isDestructive,
  onConfirm,
  onClose,
  children,
}: DialogProps): ReactElement {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  const action = useAction();
  const [idempotencyKey] = useState(newIdempotencyKey);
  useEffect(() => element.current?.showModal(), []);
  async function confirm(values: FormValues): Promise<void> {
    const isDone = await action.run(async () => announce((await onConfirm(values, idempotencyKey)) ?? ""));
    if (isDone) element.current?.close();
  }
  return (
    <dialog ref={element} aria-labelledby={id} onClose={onClose}>
      <form className="stack" onSubmit={onSubmit(confirm)}>
        <h2 id={id}>{title}</h2>
        {children}
        <ErrorNotice error={action.error} />
        <div className="row end">
          <button type="button" onClick={() => element.current?.close()}>
            Back
          </button>
          <button type="submit" className={isDestructive ? "danger" : "primary"} aria-disabled={action.isBusy}>
            {confirmLabel}
          </button>
        </div>
      </form>
    </dialog>
  );
}

interface ButtonProps {
  label: string;
  /** Distinguishes the buttons of a table's rows for screen readers. */
  subject?: string;
  className?: string;
}

function accessibleName({ label, subject }: ButtonProps): string | undefined {
  return subject && `${label} ${subject}`;
}

/** A button that opens a dialog. */
export function DialogButton(
  props: ButtonProps & Omit<DialogProps, "onClose" | "confirmLabel"> & { confirmLabel?: string },
): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        className={props.className}
        aria-label={accessibleName(props)}
        onClick={() => setOpen(true)}
      >
        {props.label}
      </button>
      {isOpen && <Dialog {...props} confirmLabel={props.confirmLabel ?? props.label} onClose={() => setOpen(false)} />}
    </>
  );
}

/** A button that acts at once, and shows its error beside it. */
export function ActionButton(
  props: ButtonProps & { onClick: (idempotencyKey: string) => Promise<string | undefined> },
): ReactElement {
  const action = useAction();
  return (
    <>
      <button
        type="button"
        className={props.className}
        aria-label={accessibleName(props)}
        aria-disabled={action.isBusy}
        onClick={() => action.run(async () => announce((await props.onClick(newIdempotencyKey())) ?? ""))}
      >
        {props.label}
      </button>
      {action.error && (
        <span role="alert" className="small error">
          {describe(action.error)}
        </span>
      )}
    </>
  );
}

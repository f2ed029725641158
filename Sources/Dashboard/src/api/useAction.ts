import { useState } from "react";
import { type ApiError, asApiError } from "./http";

export interface Action {
  isBusy: boolean;
  error?: ApiError;
  /** Resolves to whether `work` succeeded. */
  run: (work: () => Promise<unknown>) => Promise<boolean>;
}

/** The state of a write that the user started. */
export function useAction(): Action {
  const [state, setState] = useState<{ isBusy: boolean; error?: ApiError }>({ isBusy: false });
  async function run(work: () => Promise<unknown>): Promise<boolean> {
    if (state.isBusy) return false;
    setState({ isBusy: true });
    try {
      await work();
      setState({ isBusy: false });
      return true;
    } catch (error) {
      setState({ isBusy: false, error: asApiError(error) });
      return false;
    }
  }
  return { ...state, run };
}

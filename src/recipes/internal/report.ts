import { callable, type OptionsOf, options } from "../../base/arguments/index.ts";
import { queueMicrotask } from "../../base/real-time.ts";
import { isEnded, isSessionExpired } from "./retry.ts";

/** Receives errors from a recipe's background work, which have no promise to reject. */
export type ErrorListener = (error: unknown) => void;

export const ERRORS = options({
  /** Called with errors from background work, which have no promise to reject. Default: emits a process warning. */
  onError: callable<ErrorListener>().defaultText("emits a process warning"),
});
/** Options for recipes that work in the background. */
export interface ErrorOptions extends OptionsOf<typeof ERRORS> {}

/**
 * Passes a background error to `onError`, or emits a process warning. Errors caused by the end of the client or its
 * session are skipped, because the client already reports those.
 */
export function report(what: string, error: unknown, { onError }: ErrorOptions): void {
  if (isEnded(error) || isSessionExpired(error)) return;
  if (onError !== undefined) queueMicrotask(() => onError(error));
  else process.emitWarning(`${what}: ${error instanceof Error ? error.message : String(error)}`);
}

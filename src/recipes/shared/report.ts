import { callable, type OptionsOf, options } from "../../base/arguments/index.ts";
import { queueMicrotask } from "../../base/real-time.ts";
import { type Client, MisuseError } from "../../client/index.ts";
import { isEnded, isSessionExpired } from "./retry.ts";

/** Receives errors from a recipe's background work, which have no promise to reject. */
export type ErrorListener = (error: unknown) => void;

export const ERRORS = options({
  /** Called with errors from background work, which have no promise to reject. Default: logs a warning. */
  onError: callable<ErrorListener>().defaultText("logs a warning"),
});
/** Options for recipes that work in the background. */
export interface ErrorOptions extends OptionsOf<typeof ERRORS> {}

/** Where a recipe's background errors go. */
export interface ErrorSink extends ErrorOptions {
  readonly client: Client;
}

/**
 * Passes a background error to `onError`, or else to the client's logger, or else emits a process warning. Errors caused
 * by the end of the client or its session are skipped, because the client already reports those.
 */
export function report(what: string, error: unknown, { client, onError }: ErrorSink): void {
  if (isEnded(error) || isSessionExpired(error)) return;
  const message = (): string => `${what}: ${error instanceof Error ? error.message : String(error)}`;
  if (onError !== undefined) queueMicrotask(() => onError(error));
  else if (client.recipeLog !== undefined) client.recipeLog.warn({ err: error }, message());
  else process.emitWarning(message());
}

/** The error that reports two participants with one identity. */
export function twinError(identity: string, consequence: string): MisuseError {
  return new MisuseError(
    `another participant also uses ${identity}. ${consequence}. After a crash, this ends when the old session ` +
      "expires. Otherwise, give each process its own",
  );
}

/** The same for an identity that belongs to no session, so that a crash cannot be the cause. */
export function sharedIdentityError(identity: string, consequence: string): MisuseError {
  return new MisuseError(
    `another participant also uses ${identity}. ${consequence}. Give each process its own`,
  );
}

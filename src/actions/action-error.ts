// The dashboard's pages use this file too, so it must not depend on Node.js.

import { shellWord } from "../base/text.ts";
import { isCode } from "../protocol/is-code.ts";

/** An action cannot succeed. It has changed nothing, unless this is the `cause` of another error. */
export class ActionError extends Error {
  override readonly name: string = "ActionError";
  /** ZooKeeper's error code, if one describes the failure. */
  readonly code: string | undefined;

  constructor(message: string, code?: string) {
    super(message);
    this.code = code;
  }
}

/** Waits for a call whose rejection with `code` is as good as its success. */
export async function tolerating(code: string, call: Promise<unknown>): Promise<void> {
  await call.catch((error) => (isCode(error, code) ? undefined : Promise.reject(error)));
}

/** How far an action has come. */
export interface ActionProgress {
  readonly done: number;
  readonly total: number;
}

/** What an undo needs to revert an action's writes, and not those of other clients. */
export interface UndoTarget {
  /** A subtree that contains all the writes. */
  readonly path: string;
  /** One txn of the action's marked operation. Undefined if the server has confirmed none. */
  readonly zxid?: string | undefined;
  /** A recursive delete has no markers. An undo finds it by its session, and the zxid before it. */
  readonly deletion?: { readonly session: string; readonly since: string } | undefined;
}

/** The arguments of `menagerie` that revert an action, or undefined if only the history can identify its writes. */
export function undoArguments({ path, zxid, deletion }: UndoTarget): string | undefined {
  if (deletion !== undefined)
    return `undo --from ${deletion.since} --deleted-by ${deletion.session} ${shellWord(path)}`;
  return zxid === undefined ? undefined : `undo ${zxid} ${shellWord(path)}`;
}

/** An action has stopped after some of its writes. `cause` is the failure that stopped it. */
export class IncompleteError extends Error {
  override readonly name = "IncompleteError";
  /** The subtree that the action has changed. */
  readonly path: string;
  /** The last zxid before the first write. */
  readonly since: string;
  readonly undo: UndoTarget;
  /** How to finish the action, as a sentence. Undefined if it can simply be repeated. */
  readonly finish: string | undefined;

  constructor(
    cause: unknown,
    fields: ActionProgress & {
      readonly path: string;
      readonly since: string;
      readonly undo?: UndoTarget;
      readonly verb: string;
      readonly finish?: string | undefined;
    },
  ) {
    const { done, total, path, since, verb } = fields;
    // Only a rejection proves that the writes in flight had no effect.
    const isExact =
      (cause as { outcome?: string }).outcome === "not-applied" || cause instanceof PostconditionError;
    super(`${isExact ? "" : "At least "}${done} of ${total} znodes of ${path} were ${verb}.`, { cause });
    this.path = path;
    this.since = since;
    this.undo = fields.undo ?? { path };
    this.finish = fields.finish;
  }
}

/** The first few paths, for a message. */
export function listed(paths: readonly string[]): string {
  return paths.slice(0, 3).join(", ") + (paths.length > 3 ? ` and ${paths.length - 3} more` : "");
}

/** Another client has changed these znodes so that the result of an action does not hold. */
export class PostconditionError extends ActionError {
  override readonly name = "PostconditionError";
  readonly paths: readonly string[];

  /** @param verb what the other client has done, such as "deleted" */
  constructor(paths: readonly string[], verb: string) {
    super(
      `Another client has ${verb} ${listed(paths)} in the meantime. Unless that is intended, stop it first.`,
      "CONFLICT",
    );
    this.paths = paths;
  }
}

// An import as the pages run it. The file stays in the browser, which sends it to the back end in batches.
import { IncompleteError, undoArguments } from "../../actions/action-error.ts";
import { applyImport, type ImportPlan } from "../../actions/import/import-plan.ts";
import type { ImportTarget } from "../../actions/import/import-target.ts";
import { MARKER_INTERVAL_MS, type OperationMarker } from "../../protocol/operation-marker.ts";
import type { Responses } from "./api.ts";

type Call = <Name extends keyof Responses>(name: Name, body: object) => Promise<Responses[Name]>;

/** Imports through the calls of the back end. */
export function pageTarget(call: Call): ImportTarget {
  return {
    inspect: (znodes) => call("importInspect", { znodes }),
    surroundings: (path) => call("importSurroundings", { path }),
    trial: (znodes) => call("importTrial", { znodes }),
    write: (znodes) => call("importWrite", { znodes }),
  };
}

/**
 * Carries out a plan between markers, so that an undo reverts it as a whole.
 * @throws Error that says how far the import came, and how to finish or revert it
 */
export async function writeFromPage(
  call: Call,
  root: string,
  plan: ImportPlan,
  { signal, onProgress }: { readonly signal: AbortSignal; readonly onProgress?: (done: number) => void },
): Promise<void> {
  const { since, anchor } = await call("importBegin", { path: root });
  // A lost marker must not fail the writes.
  const mark = async (marker: OperationMarker): Promise<unknown> =>
    anchor === null ? null : call("importMark", { path: anchor, marker }).catch(() => null);
  const target = pageTarget(call);
  let done = 0;
  let markedMs = performance.now();
  // Browsers delay the timers of hidden tabs, so the progress markers go with the writes.
  const write: ImportTarget["write"] = async (writes) => {
    if (performance.now() - markedMs >= MARKER_INTERVAL_MS) {
      markedMs = performance.now();
      await mark("progress");
    }
    return target.write(writes);
  };
  try {
    for await (done of applyImport({ ...target, write }, plan, signal)) onProgress?.(done);
  } catch (cause) {
    const fields = { done, total: plan.writes.length, path: root, since, verb: "written" };
    throw new Error(`${(cause as Error).message} ${incompleteText(new IncompleteError(cause, fields))}`);
  } finally {
    await mark("end");
  }
}

/** How to revert the writes of an operation whose zxids are unknown. */
export const REVERT_IN_HISTORY =
  'To revert it, select one of its changes in History, and press "Undo this change".';

/** Says how far an action came, and how to finish or revert it. */
export function incompleteText(
  error: IncompleteError,
  finish: string = error.finish ?? "Repeat the change to finish it.",
): string {
  const { message, since, undo } = error;
  const command = undoArguments(undo);
  return command === undefined
    ? `${message} ${finish} To revert these writes, find one after ${since} in the history of ${undo.path}, and press "Undo this change".`
    : `${message} ${finish} To revert these writes, run: menagerie ${command}`;
}

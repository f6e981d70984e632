import { signal, useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import type { DeadLetterRow, RepairCounts } from "../../../src/applications/types.ts";
import { repairText } from "../../../src/applications/wording.ts";
import { type Failure, PATHS_MAX } from "../../../src/dashboard/shared/api.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Facts } from "../../components/layout.tsx";
import { Text } from "../../components/links.tsx";
import { Loading, Notice } from "../../components/states.tsx";
import { CallError, call, failureOf, isUnanswered } from "../../state/api.ts";
import { isSigningIn, mayWrite } from "../../state/visitor.ts";
import { count, plural } from "../../values/format.ts";
import { Lines } from "./lines.tsx";

export interface RepairRequest {
  readonly queue: string;
  readonly action: "retry" | "discard";
  /** Undefined for all. */
  readonly letter: DeadLetterRow | undefined;
}

/** The repair to confirm. It is kept outside the page, which is remounted after a sign-in. */
export const repairing = signal<RepairRequest | undefined>(undefined);

/** Closes the dialog, or forgets a repair that is waiting for a sign-in. */
export function closeRepair(): void {
  repairing.value = undefined;
}

addEventListener("hashchange", closeRepair);

/** Opens the dialog. A visitor who may not write yet is asked to sign in first. */
export function requestRepair(request: RepairRequest): void {
  repairing.value = request;
  if (!mayWrite.value) isSigningIn.value = true;
}

/** Confirms a retry or a discard. "All" means the dead letters that it has counted, so their ids are read only once. */
export function RepairDialog({ request, onDone }: { request: RepairRequest; onDone(text: string): void }) {
  const { queue: path, action, letter } = request;
  const ids = useSignal<readonly string[] | undefined>(letter && [letter.id]);
  const problem = useSignal("");
  const handled = useSignal(0);
  const counts = useRef({ done: 0, missing: 0, unanswered: 0 }).current;
  /** What the failed attempts at the current batch have done, and whether they may have done more. */
  const earlier = useRef({ done: 0, isUncertain: false });
  const denial = useRef<Failure | undefined>(undefined);
  const errorOf = (failure: Failure): CallError =>
    new CallError({ ...failure, message: `${failure.message} ${outcomeText(action, counts)}` });
  useEffect(() => {
    if (letter !== undefined) return;
    call("deadLetterIds", { path }).then(
      (listed) => (ids.value = listed),
      (error) => (problem.value = failureOf(error).message),
    );
  }, []);
  const repair = async (stop: AbortSignal) => {
    while (handled.value < ids.value!.length) {
      if (stop.aborted) throw errorOf(failureOf(stop.reason));
      const batch = ids.value!.slice(handled.value, handled.value + PATHS_MAX);
      const { done, missing, failure } = await call("repair", { path, action, ids: batch }).catch((error) => {
        earlier.current.isUncertain ||= isUnanswered(failureOf(error));
        throw error;
      });
      counts.done += done;
      // A denial may concern only one letter, so it must not keep the later batches from being repaired.
      if (failure?.code === "NOAUTH") denial.current ??= failure;
      else if (failure) {
        earlier.current = { done: earlier.current.done + done, isUncertain: true };
        throw errorOf(failure);
      }
      counts[earlier.current.isUncertain ? "unanswered" : "missing"] += missing - earlier.current.done;
      earlier.current = { done: 0, isUncertain: false };
      handled.value += batch.length;
    }
    if (denial.current) throw errorOf(denial.current);
    onDone(outcomeText(action, counts));
    return "close" as const;
  };
  const verb = action === "retry" ? "Retry" : "Discard";
  const what = ids.value === undefined ? "dead letters" : plural(ids.value.length, "dead letter");
  return (
    <Dialog
      title={`${verb} ${what}?`}
      path={path}
      action={verb}
      isDangerous={action === "discard"}
      isOperation={letter === undefined}
      isDisabled={!ids.value?.length}
      onSubmit={repair}
      onClose={closeRepair}
    >
      {problem.value ? <Notice tone="bad">{problem.value}</Notice> : ids.value === undefined && <Loading />}
      {letter && (
        <Facts
          facts={{
            Id: <Text>{letter.id}</Text>,
            Data: letter.data ? <Lines>{letter.data}</Lines> : null,
            Error: <Lines>{letter.error}</Lines>,
          }}
        />
      )}
      <p>
        {action === "retry"
          ? "Each goes back into the queue as a new job. It will fail again unless the cause has been fixed."
          : "Each is deleted with its data, and its job will never run."}
        {letter === undefined && " Dead letters that arrive from now on are not affected."}
      </p>
      {handled.value > 0 && counts.done > 0 && <p class="hint">{count(counts.done)} done so far</p>}
    </Dialog>
  );
}

/** Dead letters that a repeated request finds missing were probably repaired by the request before it. */
function outcomeText(action: RepairRequest["action"], counts: RepairCounts & { unanswered: number }): string {
  const { done, missing, unanswered } = counts;
  const text = repairText(action, { done: done + unanswered, missing });
  return unanswered === 0
    ? text
    : `${text} For ${count(unanswered)} of them the reply was lost, and they are no longer there.`;
}

import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import type { RestorePreview } from "../../../src/dashboard/shared/api.ts";
import { Check } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Facts } from "../../components/layout.tsx";
import { Loading, Notice } from "../../components/states.tsx";
import { failureOf, stream } from "../../state/api.ts";
import { openZnode } from "../../state/route.ts";
import { count, dateAndTime, plural } from "../../values/format.ts";
import { ZnodeDiff } from "../tree/data-diff.tsx";
import { Omissions } from "./omissions.tsx";
import type { RestoreTarget } from "./requested.tsx";

const STEPS = { create: "Create", setData: "Restore data", setACL: "Restore ACL", delete: "Delete" } as const;

/** Shows what a return to an earlier state would change, and applies exactly that. */
export function RestoreDialog({
  path,
  target,
  onClose,
}: {
  path: string;
  target: RestoreTarget;
  onClose(): void;
}) {
  const preview = useSignal<RestorePreview | undefined>(undefined);
  const problem = useSignal("");
  const applied = useSignal(0);
  const warnings = useSignal<readonly string[]>([]);
  const isPartial = useSignal(false);
  // The preview is not polled, so that it cannot change between review and confirmation.
  const load = async (closed: AbortSignal): Promise<void> => {
    [preview.value, problem.value, isPartial.value] = [undefined, "", false];
    try {
      for await (const each of stream("restorePlan", { path, ...target }, closed)) preview.value = each;
    } catch (error) {
      problem.value = failureOf(error).message;
    }
  };
  useEffect(() => {
    const closing = new AbortController();
    void load(closing.signal);
    return () => closing.abort();
  }, []);
  const restore = async (closed: AbortSignal) => {
    const { from, to, fingerprint } = preview.value!;
    try {
      for await (const step of stream("restore", { path, ...target, from, to, fingerprint }, closed))
        [applied.value, warnings.value] = [step.applied, step.warnings];
    } catch (error) {
      applied.value = 0;
      await load(closed);
      throw error;
    }
    if (warnings.value.length > 0) return "stay";
    openZnode(path);
    return "close";
  };
  const counts = preview.value?.counts;
  const total = counts ? counts.create + counts.setData + counts.setACL + counts.delete : 0;
  const isDone = warnings.value.length > 0;
  const hasWork = total > 0 || (counts?.counter ?? 0) > 0;
  return (
    <Dialog
      title={
        target.zxid
          ? "Undo this change"
          : target.scope === "znode"
            ? "Restore this version"
            : "Restore subtree"
      }
      path={path}
      action={isDone || problem.value || (counts && !hasWork) ? undefined : "Restore"}
      isWide
      isDangerous={counts !== undefined && counts.delete > 0}
      isDisabled={counts === undefined || (counts.conflict > 0 && !isPartial.value)}
      onSubmit={restore}
      onClose={onClose}
    >
      {problem.value?.split("\n").map((line) => (
        <Notice key={line} tone="bad">
          {line}
        </Notice>
      ))}
      {preview.value ? (
        <Plan preview={preview.value} total={total} target={target} />
      ) : (
        !problem.value && <Loading />
      )}
      {counts && !hasWork && <Notice tone="info">There is nothing to restore.</Notice>}
      {counts && hasWork && counts.conflict > 0 && (
        <Check label="Restore the rest despite the conflicts" isOn={isPartial} />
      )}
      {applied.value > 0 && (
        <p class="hint">{`${count(applied.value)} of ${plural(total, "change")} made`}</p>
      )}
      {warnings.value.map((text) => (
        <Notice key={text} tone="warn">{`${text}.`}</Notice>
      ))}
    </Dialog>
  );
}

function Plan({
  preview,
  total,
  target: { scope, zxid },
}: {
  preview: RestorePreview;
  total: number;
  target: RestoreTarget;
}) {
  const { from, fromTime, counts, steps, omissions, notes } = preview;
  const facts = Object.entries(STEPS).map(([op, label]) => {
    const number = counts[op as keyof typeof STEPS];
    return [label, number > 0 && plural(number, "znode")];
  });
  const left = counts.conflict + counts.skipped;
  return (
    <>
      <p>
        Returns{" "}
        {zxid
          ? "the znodes of this change"
          : scope === "znode"
            ? "the data and the ACL of this znode"
            : "this subtree"}{" "}
        to the state at zxid {from}
        {fromTime && ` (${dateAndTime(Date.parse(fromTime))})`}. The restore is a new write, so history keeps
        the current state.{counts.create > 0 && ` ${VERSIONS_NOTE}.`}
      </p>
      {scope === "subtree" && <Facts look="ledger" facts={Object.fromEntries(facts)} />}
      {steps.map(
        ({ op, before, after }) =>
          after && <ZnodeDiff key={op} kind={op} before={before ?? null} after={after} />,
      )}
      {steps.some(({ after }) => !after) && (
        <Omissions
          total={total}
          examples={steps.map(({ op, path }) => ({
            path,
            reason: STEPS[op].replace(/^./, (first) => first.toLowerCase()),
          }))}
        />
      )}
      {left > 0 && <Notice tone="warn">{`${plural(left, "znode")} cannot be restored:`}</Notice>}
      <Omissions total={left} examples={omissions} />
      {counts.hidden > 0 && (
        <p class="hint">Left out because you may not read them: {plural(counts.hidden, "subtree")}.</p>
      )}
      {notes.map((text) => (
        <Notice key={text} tone="info">{`${text}.`}</Notice>
      ))}
    </>
  );
}

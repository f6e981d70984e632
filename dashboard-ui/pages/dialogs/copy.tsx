import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import type { CopyProgress } from "../../../src/dashboard/shared/api.ts";
import { Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Facts } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { requireValidCopy } from "../../schemas/copy-check.ts";
import { runOperation, stream } from "../../state/api.ts";
import { openZnode, route } from "../../state/route.ts";
import { count, plural } from "../../values/format.ts";
import { validatePath } from "../../values/paths.ts";
import { Omissions } from "./omissions.tsx";
import { OtherAclField, useOtherAcl, Widening } from "./widening.tsx";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Copies a subtree to a new path. */
export function CopyDialog(props: ZnodeDialogProps) {
  return <CopyOrMove {...props} verb="Copy" />;
}

/** Moves or renames a subtree. */
export function MoveDialog(props: ZnodeDialogProps) {
  return <CopyOrMove {...props} verb="Move" />;
}

function CopyOrMove({ path, znode: { stat }, verb, onClose }: ZnodeDialogProps & { verb: "Copy" | "Move" }) {
  const isMove = verb === "Move";
  const destination = useSignal(isMove ? path : `${path}-copy`);
  const step = useSignal<"choose" | "previewed" | "writing" | "done">("choose");
  const isRunning = useSignal(false);
  const progress = useSignal<CopyProgress | undefined>(undefined);
  const otherAcl = useOtherAcl();
  const widensAcls = useSignal(false);
  const reset = (): void => {
    [step.value, progress.value, widensAcls.value] = ["choose", undefined, false];
  };
  // Adding or removing an entry is no input event.
  useEffect(reset, [otherAcl.rows.value]);
  const run = async (stop: AbortSignal) => {
    const issue = validatePath(destination.value);
    if (issue !== undefined) throw new Error(`The new path is invalid: ${issue}.`);
    const isPreview = step.value !== "previewed";
    const checkSchemas = async (to: string) =>
      isMove || requireValidCopy(path, to, progress.value?.schemas ?? []);
    if (!isPreview) await checkSchemas(destination.value);
    // The form stays open for input during that check.
    if (!isPreview && step.value !== "previewed") return "stay";
    step.value = isPreview ? "choose" : "writing";
    const request = {
      path,
      czxid: stat.czxid,
      version: stat.version,
      destination: destination.value,
      mode: verb.toLowerCase(),
      run: isPreview ? "preview" : "write",
      acl: otherAcl.entries(),
      widening: widensAcls.value ? progress.value?.widening : undefined,
    };
    if (isPreview) {
      for await (const each of stream("copy", request, stop)) progress.value = each;
      await checkSchemas(request.destination);
    } else {
      // A move counts again before it writes, so its first pieces have lower totals.
      const { total } = progress.value!;
      await runOperation("copy", request, stop, {
        onPiece: (each) => (progress.value = each),
        describe: () => interruptionText(request, progress.value!, total),
      });
    }
    // A preview of a form that has been edited since does not count.
    if (request.destination !== destination.value || `${request.acl}` !== `${otherAcl.entries()}`)
      return "stay";
    step.value = isPreview ? "previewed" : "done";
    return isPreview || progress.value!.kept > 0 || progress.value!.warnings.length > 0 ? "stay" : "close";
  };
  const submit = (stop: AbortSignal) => {
    isRunning.value = true;
    return run(stop).finally(() => (isRunning.value = false));
  };
  const close = (): void => {
    onClose();
    // The dialog also closes when the visitor goes elsewhere.
    if (step.value === "done" && route.value.path === path) openZnode(destination.value);
  };
  const {
    total,
    ephemerals = 0,
    copied = 0,
    deleted = 0,
    kept = 0,
    examples = [],
    warnings = [],
    widening,
  } = progress.value ?? {};
  const isAsking = step.value === "previewed" && widening !== undefined;
  return (
    <Dialog
      title={isMove ? "Move or rename" : "Copy"}
      path={path}
      action={{ choose: "Preview", previewed: verb, writing: verb, done: undefined }[step.value]}
      isDisabled={
        destination.value === path ||
        (step.value === "writing" && !isRunning.value) ||
        (isAsking && !widensAcls.value)
      }
      isDangerous={isMove && step.value !== "choose"}
      isOperation={step.value === "writing"}
      hasDraft={false}
      onSubmit={submit}
      onClose={close}
    >
      <fieldset
        class="stack"
        disabled={step.value === "done" || (step.value === "writing" && isRunning.value)}
        onInput={reset}
      >
        <Field label="New path" text={destination} />
        {!isMove && <OtherAclField acl={otherAcl} />}
      </fieldset>
      <p class="hint">
        Copies the subtree with its data and ACLs
        {isMove && ", then deletes each original that has not changed meanwhile"}. This is not atomic.
        Ephemeral znodes are not copied. Container and TTL znodes become persistent
        {isMove && " on an Apache server"}. {VERSIONS_NOTE}.
      </p>
      {total !== undefined && (
        <Facts
          look="ledger"
          facts={{
            Znodes: count(total),
            Copied: copied > 0 && count(copied),
            "Originals deleted": deleted > 0 && count(deleted),
          }}
        />
      )}
      {ephemerals > 0 && (
        <Notice tone="warn">{`Not copied: ${plural(ephemerals, "ephemeral znode")}.${isMove ? " Ephemerals stay at the old path, and so do their ancestors." : ""}`}</Notice>
      )}
      {warnings.map((text) => (
        <Notice key={text} tone="warn">{`${text}.`}</Notice>
      ))}
      {isAsking && <Widening text={widening} isConfirmed={widensAcls} />}
      {kept > 0 && (
        <Notice tone="warn">{`Copied, but not deleted from the old path: ${plural(kept, "znode")}.`}</Notice>
      )}
      <Omissions total={kept} examples={examples} />
      {step.value === "previewed" && (
        <Notice tone="info">This is a preview. Nothing has been written yet.</Notice>
      )}
    </Dialog>
  );
}

function interruptionText(
  { path, destination, mode }: { path: string; destination: string; mode: string },
  { copied, deleted }: CopyProgress,
  total: number,
): string {
  const revert = `To revert it, open the History of ${destination}, and press "Undo this change".`;
  if (mode === "move" && (deleted > 0 || copied >= total))
    return `It has copied all znodes to ${destination}, and deleted at least ${plural(deleted, "original")}. To finish it, delete the rest of ${path}, unless other clients have changed it since. ${revert}`;
  return `It has copied at least ${count(copied)} of ${plural(total, "znode")} to ${destination}. ${revert} To finish it, revert it and then repeat it.`;
}

import { useSignal } from "@preact/signals";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import type { CopyProgress } from "../../../src/dashboard/shared/api.ts";
import { Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Facts } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { stream } from "../../state/api.ts";
import { openZnode } from "../../state/route.ts";
import { count, plural } from "../../values/format.ts";
import { Omissions } from "./omissions.tsx";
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
  const run = async (closed: AbortSignal) => {
    const isPreview = step.value !== "previewed";
    step.value = isPreview ? "choose" : "writing";
    const request = {
      path,
      czxid: stat.czxid,
      version: stat.version,
      destination: destination.value,
      mode: verb.toLowerCase(),
      run: isPreview ? "preview" : "write",
    };
    for await (const each of stream("copy", request, closed)) progress.value = each;
    // A preview of a path that has been edited since does not count.
    if (request.destination !== destination.value) return "stay";
    step.value = isPreview ? "previewed" : "done";
    if (isPreview || progress.value!.kept > 0 || progress.value!.warnings.length > 0) return "stay";
    openZnode(destination.value);
    return "close";
  };
  const submit = (closed: AbortSignal) => {
    isRunning.value = true;
    return run(closed).finally(() => (isRunning.value = false));
  };
  const {
    total,
    ephemerals = 0,
    copied = 0,
    deleted = 0,
    kept = 0,
    examples = [],
    warnings = [],
  } = progress.value ?? {};
  return (
    <Dialog
      title={isMove ? "Move or rename" : "Copy"}
      path={path}
      action={{ choose: "Preview", previewed: verb, writing: verb, done: undefined }[step.value]}
      isDisabled={destination.value === path || (step.value === "writing" && !isRunning.value)}
      isDangerous={isMove && step.value !== "choose"}
      onSubmit={submit}
      onClose={onClose}
    >
      <fieldset
        disabled={step.value === "done" || (step.value === "writing" && isRunning.value)}
        onInput={() => ([step.value, progress.value] = ["choose", undefined])}
      >
        <Field label="New path" text={destination} />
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
      {kept > 0 && (
        <Notice tone="warn">{`Copied, but not deleted from the old path: ${plural(kept, "znode")}.`}</Notice>
      )}
      <Omissions total={kept} examples={examples} />
      {step.value === "previewed" && (
        <Notice tone="info">This is a preview. Nothing has been written yet.</Notice>
      )}
      {step.value === "writing" && !isRunning.value && (
        <p class="hint">Check both paths. No original is deleted before all are copied.</p>
      )}
    </Dialog>
  );
}

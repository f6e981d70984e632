import { useSignal } from "@preact/signals";
import type { AclEntry } from "../../../src/actions/acl-entry.ts";
import type { AclProgress } from "../../../src/dashboard/shared/api.ts";
import { REVERT_IN_HISTORY } from "../../../src/dashboard/shared/page-import.ts";
import { Check } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call, runOperation } from "../../state/api.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { plural } from "../../values/format.ts";
import { AclField, entriesOf, rowsOf } from "./acl-field.tsx";
import { Omissions } from "./omissions.tsx";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Replaces the ACL of a znode, and optionally of everything below it. */
export function AclDialog({ path, znode: { acl, stat }, onClose }: ZnodeDialogProps) {
  const rows = useSignal<readonly AclEntry[]>(rowsOf(acl));
  const isRecursive = useSignal(false);
  const progress = useSignal<AclProgress>({ changed: 0, failed: 0, examples: [] });
  const isDone = useSignal(false);
  const warning = usePoll(() => call("aclWarning"), ONCE, []).value;
  const letsAllRead = rows.value.some(({ scheme, perms }) => scheme === "world" && perms.includes("r"));
  const save = async (stop: AbortSignal) => {
    const request = { path, czxid: stat.czxid, version: stat.aversion, acl: entriesOf(rows.value) };
    if (!isRecursive.value) await call("setAcl", request);
    else
      await runOperation("setAclOfSubtree", request, stop, {
        onPiece: (step) => (progress.value = step),
        describe: () =>
          `It has changed at least ${plural(progress.value.changed, "ACL")}. To finish it, open this dialog again and repeat the change. ${REVERT_IN_HISTORY}`,
      });
    isDone.value = progress.value.failed > 0;
    return isDone.value ? "stay" : "close";
  };
  const { changed, failed, examples } = progress.value;
  return (
    <Dialog
      title="Edit ACL"
      path={path}
      action={isDone.value ? undefined : "Save"}
      isWide
      isOperation={isRecursive.value}
      hasDraft={JSON.stringify(rows.value) !== JSON.stringify(rowsOf(acl))}
      isDisabled={rows.value.length === 0}
      onSubmit={save}
      onClose={onClose}
    >
      <AclField rows={rows} />
      {stat.numChildren > 0 && <Check label="Apply to children" isOn={isRecursive} />}
      {isRecursive.value && (
        <p class="hint">
          This replaces the ACL of every znode below, at all levels, one by one. If you cancel, the changes so
          far stay.
        </p>
      )}
      {!rows.value.some(({ perms }) => perms.includes("a")) && (
        <Notice tone="warn">No entry has Admin, so only the super user could change this ACL again.</Notice>
      )}
      {warning && !letsAllRead && <Notice tone="warn">{warning}</Notice>}
      {changed > 0 && <p class="hint">{plural(changed, "ACL")} changed</p>}
      {failed > 0 && (
        <>
          <Notice tone="warn">{`${plural(failed, "ACL")} could not be changed: you lack Admin there, or other clients keep creating or changing znodes. Stop them, and repeat the change.`}</Notice>
          <Omissions total={failed} examples={examples.map((each) => ({ path: each }))} />
        </>
      )}
    </Dialog>
  );
}

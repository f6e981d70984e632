import { useSignal } from "@preact/signals";
import { shellWord } from "../../../src/base/text.ts";
import { Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call, runOperation } from "../../state/api.ts";
import { openZnode } from "../../state/route.ts";
import { usePoll } from "../../state/use-poll.ts";
import { count, plural } from "../../values/format.ts";
import { parentOf } from "../../values/paths.ts";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Deletes a znode. A subtree needs a typed confirmation. */
export function DeleteDialog({ path, znode: { stat }, onClose }: ZnodeDialogProps) {
  const isSubtree = stat.numChildren > 0;
  const below = usePoll(() => call("count", { path }), 2000).value;
  const typed = useSignal("");
  const deleted = useSignal(0);
  const remove = async (stop: AbortSignal) => {
    const order = { path, czxid: stat.czxid, version: stat.version, scope: isSubtree ? "subtree" : "znode" };
    await runOperation("delete", order, stop, {
      onPiece: (total) => (deleted.value = total),
      describe: () =>
        `The deletion has removed at least ${plural(deleted.value, "znode")}. To finish it, press Delete again. To revert it on a Menagerie server, open the History of ${path} and press "Undo this change", or run \`menagerie undo ${shellWord(path)}\`.`,
    });
    openZnode(parentOf(path)!);
    return "close" as const;
  };
  return (
    <Dialog
      title="Delete"
      path={path}
      action="Delete"
      isDangerous
      isOperation={isSubtree}
      hasDraft={false}
      isDisabled={isSubtree && typed.value.trim() !== "delete"}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        This deletes the znode
        {isSubtree && (
          <strong> and {below === undefined ? "everything" : plural(below, "znode")} below it</strong>
        )}
        . On Menagerie servers, an administrator can restore it from History while the logs are retained,
        except for ephemeral znodes.
      </p>
      {stat.owner !== null && (
        <Notice tone="warn">
          A client owns this znode. If it is a lock, that client may continue as if it still held it.
        </Notice>
      )}
      {isSubtree && (
        <p class="hint">
          The znodes are deleted one by one, including any that are created in the meantime. If you cancel or
          an ACL forbids one, those already deleted stay deleted.
        </p>
      )}
      {isSubtree && <Field label={'Type "delete" to confirm'} text={typed} />}
      {deleted.value > 0 && <p class="hint">{count(deleted.value)} deleted so far</p>}
    </Dialog>
  );
}

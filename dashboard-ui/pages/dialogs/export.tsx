import { useSignal } from "@preact/signals";
import { isMasked } from "../../../src/actions/acl-entry.ts";
import { exportLines } from "../../../src/actions/export/export-file.ts";
import type { ExportedZnode } from "../../../src/actions/export/export-format.ts";
import { download } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { stream } from "../../state/api.ts";
import { plural } from "../../values/format.ts";
import { nameOf } from "../../values/paths.ts";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Saves a subtree as a file, and says what is missing from it. */
export function ExportDialog({ path, onClose }: ZnodeDialogProps) {
  const total = useSignal(0);
  const denied = useSignal(0);
  const isDone = useSignal(false);
  const run = async (closed: AbortSignal) => {
    const znodes: ExportedZnode[] = [];
    for await (const step of stream("export", { path }, closed)) {
      total.value = znodes.push(...step.found);
      denied.value = step.denied;
    }
    if (znodes.some(({ acl }) => acl?.some(isMasked)))
      throw new Error(
        "Nothing was exported: the server hides the password hashes of some ACLs, so an import could not create those znodes. Sign in as a user with the admin permission.",
      );
    download(`${nameOf(path) || "root"}.json`, exportLines({ root: path, unreadable: denied.value, znodes }));
    isDone.value = true;
    return "stay" as const;
  };
  return (
    <Dialog
      title="Export"
      path={path}
      action={isDone.value ? undefined : "Export"}
      onSubmit={run}
      onClose={onClose}
    >
      <p>
        Saves this subtree with its data and ACLs as a JSON file, which the dashboard and the shell can
        import.
      </p>
      <p class="hint">Ephemeral znodes are left out. Changes during the export may or may not be included.</p>
      {isDone.value ? (
        <Notice tone="good">{`Exported ${plural(total.value, "znode")}.`}</Notice>
      ) : (
        total.value > 0 && <p class="hint">{plural(total.value, "znode")} so far</p>
      )}
      {denied.value > 0 && (
        <Notice tone="warn">{`The file lacks ${plural(denied.value, "subtree")} that you may not read. It is marked as incomplete.`}</Notice>
      )}
    </Dialog>
  );
}

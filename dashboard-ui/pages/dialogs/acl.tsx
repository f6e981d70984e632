import { useSignal } from "@preact/signals";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { AclField, entriesOf } from "./fields.tsx";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Replaces the ACL of one znode. */
export function AclDialog({ path, znode: { acl, stat }, onClose }: ZnodeDialogProps) {
  const text = useSignal(acl.join("\n"));
  const entries = entriesOf(text.value);
  const save = async () => {
    await call("setAcl", { path, czxid: stat.czxid, version: stat.aversion, acl: entries });
    return "close" as const;
  };
  return (
    <Dialog title="Edit permissions" path={path} action="Save" isWide onSubmit={save} onClose={onClose}>
      <AclField text={text} />
      {!entries.some((entry) => /a[cdrw]*$/.test(entry)) && (
        <Notice tone="warn">
          No entry has the permission a, so only the super user could change this ACL again.
        </Notice>
      )}
    </Dialog>
  );
}

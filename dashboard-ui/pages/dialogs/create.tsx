import { useSignal } from "@preact/signals";
import { type AclEntry, isMasked } from "../../../src/actions/acl-entry.ts";
import { Choice, Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { call } from "../../state/api.ts";
import { openZnode } from "../../state/route.ts";
import { toBase64 } from "../../values/bytes.ts";
import { bytesOfDraft, type Draft } from "../../values/draft.ts";
import { childOf } from "../../values/paths.ts";
import type { Language } from "../../values/syntax.ts";
import { AclField, entriesOf, rowsOf } from "./acl-field.tsx";
import { DataField } from "./data-field.tsx";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Ephemeral znodes are not offered, because they would end with the dashboard's session. */
const MODES: Record<string, string> = {
  Persistent: "persistent",
  Sequential: "persistent-sequential",
  Container: "container",
};

/** Creates a child. ZooKeeper does not inherit ACLs, so the form starts with the parent's. */
export function CreateDialog({ path, znode, onClose }: ZnodeDialogProps) {
  const name = useSignal("");
  const mode = useSignal("Persistent");
  const draft = useSignal<Draft>({ form: "text", text: "" });
  const acl = useSignal<readonly AclEntry[]>(
    rowsOf([...new Set(znode.acl.map((entry) => (isMasked(entry) ? "auth::cdrwa" : entry)))]),
  );
  const language = useSignal<Language>("Text");
  const create = async () => {
    const data = toBase64(bytesOfDraft(draft.value));
    const created = await call("create", {
      path: childOf(path, name.value),
      data,
      acl: entriesOf(acl.value),
      mode: MODES[mode.value],
    });
    openZnode(created.path);
    return "close" as const;
  };
  return (
    <Dialog
      title="New child"
      path={path}
      action="Create"
      isWide
      isDisabled={name.value === ""}
      onSubmit={create}
      onClose={onClose}
    >
      <Field label="Name" text={name} />
      <Choice
        label="Type"
        options={Object.keys(MODES)}
        value={mode.value}
        onChange={(value) => (mode.value = value)}
      />
      <DataField draft={draft} language={language} rows={5} />
      <AclField rows={acl} />
    </Dialog>
  );
}

import { useSignal } from "@preact/signals";
import { type AclEntry, isMasked } from "../../../src/actions/acl-entry.ts";
import { Choice, Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { requireValid } from "../../schemas/page-check.ts";
import { call, failureOf } from "../../state/api.ts";
import { openZnode } from "../../state/route.ts";
import { toBase64 } from "../../values/bytes.ts";
import { bytesOfDraft, type Draft } from "../../values/draft.ts";
import { childOf, parentOf, validatePath } from "../../values/paths.ts";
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
  const child = childOf(path, name.value);
  // The name of a sequential znode is not known yet.
  const isNamed = name.value !== "" && mode.value !== "Sequential" && validatePath(child) === undefined;
  const target = isNamed ? { path: child, isNew: true } : undefined;
  const create = async () => {
    const bytes = bytesOfDraft(draft.value);
    const issue = validatePath(child);
    if (issue !== undefined) throw new Error(`This name is invalid: ${issue}.`);
    if (target !== undefined) await requireValid([{ ...target, data: bytes }], "Nothing was created");
    const created = await call("create", {
      path: child,
      data: toBase64(bytes),
      acl: entriesOf(acl.value),
      mode: MODES[mode.value],
    }).catch((error: unknown) => {
      if (failureOf(error).code !== "NONODE") throw error;
      throw new Error(`${parentOf(child)} does not exist. Create it first, one level at a time.`);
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
      hasDraft={name.value !== "" || draft.value.text !== ""}
      isDisabled={name.value === ""}
      onSubmit={create}
      onClose={onClose}
    >
      <Field label="Name" text={name} />
      {name.value !== name.value.trim() && (
        <Notice tone="warn">The name begins or ends with a space, which the tree does not show.</Notice>
      )}
      <Choice
        label="Type"
        options={Object.keys(MODES)}
        value={mode.value}
        onChange={(value) => (mode.value = value)}
      />
      <DataField draft={draft} language={language} rows={5} target={target} />
      <AclField rows={acl} />
    </Dialog>
  );
}

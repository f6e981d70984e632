import { computed, signal } from "@preact/signals";
import { about, isSigningIn, mayWrite } from "../../state/visitor.ts";

/** What to restore. Without `from` and `zxid`, it is the state before the path was last deleted. */
export interface RestoreTarget {
  readonly scope: "znode" | "subtree";
  readonly from?: string;
  /** A txn of the one operation to undo. */
  readonly zxid?: string;
}

/** A dialog about one path. */
export type DialogRequest = {
  readonly path: string;
  /** Set if no sign-in was needed. */
  readonly isAllowed?: boolean;
} & (
  | { readonly name: "create" | "edit" | "acl" | "quota" | "copy" | "move" | "import" | "export" | "delete" }
  | { readonly name: "restore"; readonly target: RestoreTarget }
);

/** The dialog to show. It is kept outside the page, which is remounted after a sign-in. */
export const requested = signal<DialogRequest | undefined>(undefined);

/** Opens a dialog. A visitor who may not write yet is asked to sign in first. */
export function openDialog(request: DialogRequest): void {
  const isAllowed = request.name === "export" || mayWrite.value;
  requested.value = { ...request, isAllowed };
  if (!isAllowed) isSigningIn.value = true;
}

/** Closes the dialog, or forgets one that is waiting for a sign-in. */
export function closeDialog(): void {
  requested.value = undefined;
}

/** Whether this dashboard allows changes at all. */
export const isWritable = computed(() => about.value?.isReadOnly === false);

/** Opens the preview of a restore. */
export function RestoreButton({ label, path, ...target }: { label: string; path: string } & RestoreTarget) {
  if (!isWritable.value) return null;
  return (
    <button type="button" onClick={() => openDialog({ path, name: "restore", target })}>
      {label}
    </button>
  );
}

addEventListener("hashchange", closeDialog);

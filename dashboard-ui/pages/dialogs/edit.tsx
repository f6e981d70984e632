import { useSignal } from "@preact/signals";
import { useMemo, useRef } from "preact/hooks";
import type { Znode } from "../../../src/dashboard/shared/api.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { requireValid } from "../../schemas/page-check.ts";
import { call, failureOf, isUnanswered } from "../../state/api.ts";
import { fromBase64, toBase64, toHex, utf8Of } from "../../values/bytes.ts";
import { bytesOfDraft, draftOf } from "../../values/draft.ts";
import { nameOf } from "../../values/paths.ts";
import { languageOf } from "../../values/syntax.ts";
import { DataDiff } from "../tree/data-diff.tsx";
import { DataField, loadEditor } from "./data-field.tsx";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

/** Edits data in two steps: write, then review the difference. After a version conflict the text is kept. */
export function EditDialog({ path, znode, onClose }: ZnodeDialogProps) {
  const original = useMemo(() => draftOf(fromBase64(znode.data)), []);
  const draft = useSignal(original);
  const language = useSignal(useMemo(() => languageOf(nameOf(path), draft.value.text), []));
  const syntaxError = useSignal<string | undefined>(undefined);
  /** The version that saving would replace. */
  const base = useSignal<Znode>(znode);
  /** The new data in base64, while it is being reviewed. */
  const reviewed = useSignal<string | undefined>(undefined);
  const { czxid, version } = base.value.stat;
  /** The values that were sent without a reply, and so may have been saved. */
  const unanswered = useRef(new Set<string | null>()).current;
  const isSaved = useSignal(false);
  const isOverOwn = base.value !== znode && unanswered.has(base.value.data);
  const hasLost = base.value !== znode && !isOverOwn;
  const isReviewing = reviewed.value !== undefined;
  const submit = async () => {
    // Both steps check, because the schema may change during the review.
    await requireValid([{ path, data: bytesOfDraft(draft.value) }], "Nothing was saved");
    if (!isReviewing) {
      const { form, text } = draft.value;
      const data = toBase64(bytesOfDraft(draft.value));
      const issue = form === "hex" ? undefined : (await loadEditor()).issueOf(language.value, text);
      [syntaxError.value, reviewed.value] = [issue?.describe(text), data];
      return "stay";
    }
    // An empty field also stands for null data, which clients can tell from empty data.
    const data = base.value.data === null && reviewed.value === "" ? null : reviewed.value!;
    try {
      await call("set", { path, czxid, version, data });
      return "close";
    } catch (error) {
      const failure = failureOf(error);
      if (isUnanswered(failure)) unanswered.add(data);
      if (failure.code === "NONODE")
        throw new Error(
          `${path} has been deleted. Copy your text, and then restore the znode or create it again.`,
        );
      if (failure.code !== "BADVERSION") throw error;
      base.value = await call("znode", { path });
      isSaved.value = base.value.data === data;
      reviewed.value = undefined;
      return "stay";
    }
  };
  if (isSaved.value)
    return (
      <Dialog title="Edit data" path={path} action={undefined} onSubmit={submit} onClose={onClose}>
        <Notice tone="good">
          {isOverOwn
            ? `Your edit is saved: version ${version} has your text. Only the reply was lost.`
            : `Version ${version} already has exactly your text, so it was not written again.`}
        </Notice>
      </Dialog>
    );
  const conflict =
    unanswered.size > 0
      ? `Your earlier attempt may have been saved, but someone else has written version ${version}.`
      : `Your edit was not saved: someone else wrote version ${version} first.`;
  const action = !isReviewing ? "Review" : hasLost ? `Replace version ${version}` : "Save";
  return (
    <Dialog
      title="Edit data"
      path={path}
      action={action}
      isWide
      hasDraft={draft.value.text !== original.text}
      isDangerous={hasLost && isReviewing}
      onSubmit={submit}
      onClose={onClose}
    >
      {isOverOwn && (
        <Notice tone="info">{`Your earlier attempt was saved as version ${version}. Your later changes are not saved yet.`}</Notice>
      )}
      {hasLost && (
        <Notice tone="bad">{`${conflict} Merge their change into your text, or replace it.`}</Notice>
      )}
      {hasLost && !isReviewing && (
        <BytesDiff label="Their change" before={znode.data} after={base.value.data} />
      )}
      {isReviewing ? (
        <>
          <BytesDiff
            label={`Your change to version ${version}`}
            before={base.value.data}
            after={reviewed.value!}
          />
          {syntaxError.value && (
            <Notice tone="warn">{`This is not valid ${language.value}. ${syntaxError.value}.`}</Notice>
          )}
          <div>
            <button type="button" onClick={() => (reviewed.value = undefined)}>
              Back to editing
            </button>
          </div>
        </>
      ) : (
        <DataField draft={draft} language={language} rows={hasLost ? 8 : 16} target={{ path }} takesFocus />
      )}
    </Dialog>
  );
}

function BytesDiff({ label, before, after }: { label: string; before: string | null; after: string | null }) {
  const [old = "", next = ""] = useMemo(() => {
    const both = [before, after].map(fromBase64);
    return both.some((bytes) => draftOf(bytes).form === "hex") ? both.map(toHex) : both.map(utf8Of);
  }, [before, after]);
  return <DataDiff label={label} before={old} after={next} />;
}

import { type Signal, useSignal } from "@preact/signals";
import { Choice } from "../../components/controls.tsx";
import { Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { aclInWords } from "../../values/acl-description.ts";
import { bytesOfDraft, type Draft, draftOf, hexDraftOf } from "../../values/draft.ts";

/** Edits data as text or as hex. */
export function DataField({ draft, rows }: { draft: Signal<Draft>; rows: number }) {
  const problem = useSignal("");
  const convert = (form: string): void => {
    try {
      draft.value = (form === "Hex" ? hexDraftOf : draftOf)(bytesOfDraft(draft.value));
      problem.value =
        form === "Text" && draft.value.form === "hex"
          ? "A text field would alter these bytes, so they stay hex."
          : "";
    } catch (error) {
      problem.value = (error as Error).message;
    }
  };
  return (
    <div class="field">
      <div class="field-head">
        Data
        <Choice
          label="Edit as"
          options={["Text", "Hex"]}
          value={draft.value.form === "hex" ? "Hex" : "Text"}
          onChange={convert}
        />
      </div>
      <textarea
        aria-label="Data"
        rows={rows}
        spellcheck={false}
        value={draft.value.text}
        onInput={(event) => (draft.value = { ...draft.value, text: event.currentTarget.value })}
      />
      {problem.value && <Notice tone="warn">{problem.value}</Notice>}
    </div>
  );
}

/** The entries in the text of an {@link AclField}. */
export function entriesOf(text: string): string[] {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}

/** Edits an ACL with one entry on each line, and says in words what it means. */
export function AclField({ text }: { text: Signal<string> }) {
  const sentences = entriesOf(text.value)
    .filter((entry) => /:.*:/.test(entry))
    .map(aclInWords);
  return (
    <div class="field">
      ACL
      <textarea
        aria-label="ACL"
        rows={3}
        spellcheck={false}
        value={text.value}
        onInput={(event) => (text.value = event.currentTarget.value)}
      />
      <p class="hint">
        {sentences.map(({ who, may }, index) => (
          <strong key={index}>
            <Text>{who}</Text> {may}.{" "}
          </strong>
        ))}
      </p>
      <p class="hint">
        Write one <code>scheme:id:permissions</code> on each line. <code>auth::cdrwa</code> stands for you.
      </p>
    </div>
  );
}

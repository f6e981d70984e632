import { type Signal, useSignal } from "@preact/signals";
import { Choice } from "../../components/controls.tsx";
import { OnDemand } from "../../components/on-demand.tsx";
import { Loading, Notice } from "../../components/states.tsx";
import { type DraftTarget, useDraftCheck } from "../../schemas/use-draft-check.ts";
import { bytesOfDraft, type Draft, draftOf, hexDraftOf } from "../../values/draft.ts";
import { LANGUAGES, type Language, languageOf } from "../../values/syntax.ts";

/** The editor is the largest part of the pages, so it is a chunk of its own. */
export const loadEditor = () => import("../../editor/editor.tsx");

interface DataFieldProps {
  draft: Signal<Draft>;
  language: Signal<Language>;
  rows: number;
  /** The znode whose schema applies. */
  target: DraftTarget | undefined;
  takesFocus?: boolean;
}

/** Edits data as text in one of the known languages, or as hex. */
export function DataField({ draft, language, rows, target, takesFocus = false }: DataFieldProps) {
  const problem = useSignal("");
  const fault = useDraftCheck(draft.value, target);
  const hasChosen = useSignal(false);
  const isHex = draft.value.form === "hex";
  const current = language.value;
  const choose = (choice: Language | "Hex"): void => {
    try {
      if (isHex !== (choice === "Hex"))
        draft.value = (isHex ? draftOf : hexDraftOf)(bytesOfDraft(draft.value));
      if (choice !== "Hex") language.value = choice;
      hasChosen.value = true;
      const staysHex = choice !== "Hex" && draft.value.form === "hex";
      problem.value = staysHex ? "A text editor would alter these bytes, so they stay hex." : "";
    } catch (error) {
      problem.value = (error as Error).message;
    }
  };
  const onChange = (text: string): void => {
    draft.value = { ...draft.value, text };
    if (!hasChosen.value && language.value === "Text") language.value = languageOf("", text);
  };
  return (
    <div class="field">
      <div class="field-head">
        Data
        <Choice
          label="Edit as"
          options={[...LANGUAGES, "Hex"]}
          value={isHex ? "Hex" : current}
          onChange={choose}
        />
      </div>
      {isHex ? (
        <textarea
          aria-label="Data"
          rows={rows}
          spellcheck={false}
          value={draft.value.text}
          onInput={(event) => (draft.value = { form: "hex", text: event.currentTarget.value })}
        />
      ) : (
        <OnDemand load={loadEditor} placeholder={<Loading />}>
          {({ Editor }) => (
            <Editor
              initial={draft.peek().text}
              language={current}
              rows={rows}
              takesFocus={takesFocus && !hasChosen.peek()}
              fault={fault}
              onChange={onChange}
            />
          )}
        </OnDemand>
      )}
      {isHex && fault && <Notice tone="bad">{`${fault.message}.`}</Notice>}
      {problem.value && <Notice tone="warn">{problem.value}</Notice>}
    </div>
  );
}

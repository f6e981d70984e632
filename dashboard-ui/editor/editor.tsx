import { isolateHistory } from "@codemirror/commands";
import { Compartment, EditorState } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Text } from "../components/links.tsx";
import type { DraftFault } from "../schemas/use-draft-check.ts";
import type { Language } from "../values/syntax.ts";
import { rangeOfField } from "./field-range.ts";
import { formatted, issueOf } from "./languages.ts";
import { BASICS, HIGHLIGHTERS, issueMarks } from "./setup.ts";

export { ALL_SCANNERS, issueOf } from "./languages.ts";

/** The syntax is checked when typing has paused for this long. */
const CHECK_DELAY_MS = 200;

interface EditorProps {
  /** The text at the start. From then on the editor owns it. */
  initial: string;
  language: Language;
  rows: number;
  takesFocus: boolean;
  /** How a recent text violates its schema. */
  fault: DraftFault | undefined;
  onChange(text: string): void;
}

/** CodeMirror, with a line that reports the first syntax error, or else a violation of the schema. */
export function Editor({ initial, language, rows, takesFocus, fault, onChange }: EditorProps) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const [highlighter, marks] = useMemo(() => [new Compartment(), new Compartment()] as const, []);
  const [text, setText] = useState(initial);
  const [checked, setChecked] = useState(initial);
  const [unformattable, setUnformattable] = useState<string | undefined>(undefined);
  const syntaxIssue = useMemo(() => issueOf(language, checked), [language, checked]);
  const range = useMemo(() => {
    if (syntaxIssue !== undefined) return { from: syntaxIssue.offset, to: syntaxIssue.offset + 1 };
    // The text may be too deeply nested to be parsed again.
    const isLocatable = fault?.field && fault.text === checked && issueOf("JSON", checked) === undefined;
    return isLocatable ? rangeOfField(checked, fault.field!) : undefined;
  }, [syntaxIssue, fault, checked]);

  useLayoutEffect(() => {
    // In a shadow root CodeMirror adopts style sheets. Elsewhere it adds a <style>, which our CSP forbids.
    const root = host.current!.attachShadow({ mode: "open" });
    const extensions = [
      BASICS,
      highlighter.of([]),
      marks.of([]),
      // The marks are not mapped through changes, so they go with the first one.
      EditorState.transactionExtender.of(({ docChanged }) =>
        docChanged ? { effects: marks.reconfigure([]) } : null,
      ),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (!docChanged) return;
        const next = state.doc.toString();
        setText(next);
        onChange(next);
      }),
    ];
    view.current = new EditorView({ doc: initial, extensions, root, parent: root });
    if (takesFocus) view.current.focus();
    return () => view.current!.destroy();
  }, []);
  useLayoutEffect(
    () => view.current!.dispatch({ effects: highlighter.reconfigure(HIGHLIGHTERS[language]) }),
    [language],
  );
  useEffect(() => {
    const timer = setTimeout(() => setChecked(text), CHECK_DELAY_MS);
    return () => clearTimeout(timer);
  }, [text]);
  useEffect(() => {
    const extension = range && text === checked ? issueMarks(view.current!, range.from, range.to) : [];
    view.current!.dispatch({ effects: marks.reconfigure(extension) });
  }, [range, text === checked]);

  const format = (): void => {
    const result = formatted(language, text);
    setChecked(result ?? text);
    setUnformattable(result === undefined ? text : undefined);
    if (result === undefined || result === text) return;
    const changes = { from: 0, to: text.length, insert: result };
    view.current!.dispatch({ changes, annotations: isolateHistory.of("full") });
  };
  const goToIssue = (): void => {
    view.current!.dispatch({
      selection: { anchor: Math.min(range!.from, text.length) },
      scrollIntoView: true,
    });
    view.current!.focus();
  };
  const status =
    syntaxIssue?.describe(checked) ??
    fault?.message ??
    (unformattable === text
      ? "Not formatted, because that would change a value or a comment."
      : language === "Text" || checked === ""
        ? ""
        : `Valid ${language === "Properties" ? "properties" : language}`);
  return (
    <>
      <div ref={host} class="editor" style={{ "--editor-height": `${rows * 20 + 8}px` }} />
      <div class="editor-status">
        <p role="status" class={syntaxIssue || fault ? "bad" : "plain"}>
          <Text>{status}</Text>
        </p>
        {range && (
          <button type="button" onClick={goToIssue}>
            Go to error
          </button>
        )}
        {language !== "Text" && (
          <button type="button" onClick={format}>
            Format
          </button>
        )}
      </div>
    </>
  );
}

import { history, historyKeymap, standardKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, LRLanguage, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { properties } from "@codemirror/legacy-modes/mode/properties";
import type { Extension } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { parser as xmlParser } from "@lezer/xml";
import type { Language } from "../values/syntax.ts";

export const HIGHLIGHTERS: Record<Language, Extension> = {
  Text: [],
  JSON: json(),
  YAML: yaml(),
  XML: LRLanguage.define({ parser: xmlParser }),
  Properties: StreamLanguage.define(properties),
};

const COLOURS = HighlightStyle.define([
  { tag: [tags.propertyName, tags.tagName, tags.definition(tags.variableName)], color: "var(--accent)" },
  { tag: [tags.string, tags.attributeValue, tags.quote], color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null, tags.attributeName, tags.labelName], color: "var(--warn)" },
  { tag: [tags.comment, tags.meta], color: "var(--muted)" },
]);

const THEME = EditorView.theme({
  "&": { height: "var(--editor-height)", maxHeight: "50dvh", background: "var(--code)" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "0.78rem / 1.6 var(--mono)" },
  // Safari zooms into a field whose text is smaller than this.
  "@media (max-width: 760px)": { ".cm-scroller": { fontSize: "1rem" } },
  "&.cm-editor .cm-content": { caretColor: "var(--text)" },
  "&.cm-editor .cm-gutters": { background: "var(--code)", color: "var(--muted)", borderColor: "var(--line)" },
  "&.cm-editor .cm-specialChar": { color: "var(--bad)" },
  ".cm-issue-line": { background: "var(--bad-soft)" },
  ".cm-issue": { borderBottom: "2px solid var(--bad)" },
});

/** When typing replaces highlighted text, Chromium copies its colour into an inline style, which our CSP forbids. */
const REPLACE_SELECTION = EditorView.domEventHandlers({
  beforeinput({ inputType, data, isComposing }, view) {
    if (inputType !== "insertText" || data === null || isComposing) return false;
    if (view.state.selection.main.empty) readSelection(view);
    if (view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
    return true;
  },
});

/** Takes over a selection that the browser has not reported yet. Only Chromium's shadow roots have `getSelection`. */
function readSelection(view: EditorView): void {
  const selection = (view.root as Partial<Document>).getSelection?.();
  if (!selection?.anchorNode || !selection.focusNode) return;
  const anchor = view.posAtDOM(selection.anchorNode, selection.anchorOffset);
  const head = view.posAtDOM(selection.focusNode, selection.focusOffset);
  if (anchor !== head) view.dispatch({ selection: { anchor, head } });
}

/** What every editor has. Tab is not bound, so that it leaves the editor. */
export const BASICS: Extension = [
  lineNumbers(),
  history(),
  highlightSpecialChars({ addSpecialChars: /[\u202a-\u202c\u2068]/ }),
  keymap.of([...standardKeymap, ...historyKeymap]),
  syntaxHighlighting(COLOURS),
  EditorView.lineWrapping,
  EditorView.contentAttributes.of({ "aria-label": "Data", tabindex: "0" }),
  REPLACE_SELECTION,
  THEME,
];

/** Marks the line of an error, and its characters up to `end`. */
export function issueMarks({ state: { doc } }: EditorView, offset: number, end = offset + 1): Extension {
  const line = doc.lineAt(Math.min(offset, doc.length));
  const marks = [Decoration.line({ class: "cm-issue-line" }).range(line.from)];
  if (offset < line.to)
    marks.push(
      Decoration.mark({ class: "cm-issue" }).range(offset, Math.min(Math.max(end, offset + 1), doc.length)),
    );
  return EditorView.decorations.of(Decoration.set(marks, true));
}

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { textStart } from "../../../src/base/shortened.ts";
import { Choice, CopyButton, download } from "../../components/controls.tsx";
import { Card, Scroller } from "../../components/layout.tsx";
import { Notice } from "../../components/states.tsx";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { type Bytes, fromBase64 } from "../../values/bytes.ts";
import { compressionOf, decompress } from "../../values/decompress.ts";
import { bytes, count } from "../../values/format.ts";
import { nameOf } from "../../values/paths.ts";
import { type DataFormat, viewsOf } from "../../values/views.ts";
import { visible } from "../../values/visible.ts";

/** Laying out a megabyte of text takes a browser about a second, so at first only this many characters are shown. */
const FIRST_CHARACTERS = 30_000;

/** The data of a znode in the view that fits it best, or the one that the visitor chooses. */
export function DataCard({
  path,
  data,
  fault,
  action,
}: {
  path: string;
  data: string | null;
  /** How the znode violates its schema. */
  fault?: string | undefined;
  action: ComponentChildren;
}) {
  const stored = useMemo(() => fromBase64(data), [data]);
  const { content, problem } = useUnpacked(stored);
  const views = useMemo(() => viewsOf(content), [content]);
  const chosen = useSignal("");
  const view = views.find(({ name }) => name === chosen.value) ?? views[0]!;
  if (stored.length === 0)
    return <Card title="Data" note={data === null ? "none (null)" : "empty (0 bytes)"} actions={action} />;
  const note =
    bytes(stored.length) +
    (content === stored ? "" : ` of ${compressionOf(stored)}, ${bytes(content.length)} unpacked`);
  const actions = (
    <>
      <Choice
        label="Show the data as"
        options={views.map(({ name }) => name)}
        value={view.name}
        onChange={(name) => (chosen.value = name)}
      />
      <CopyButton text={view.text} />
      <button type="button" onClick={() => download(nameOf(path) || "root", [stored])}>
        Download
      </button>
      {action}
    </>
  );
  return (
    <Card title="Data" note={note} actions={actions}>
      {fault && <Notice tone="bad">{fault}</Notice>}
      {problem && <Notice tone="warn">{problem}</Notice>}
      <Content key={view.name} view={view} />
    </Card>
  );
}

function useUnpacked(stored: Bytes): { content: Bytes; problem?: string } {
  const unpack = () =>
    decompress(stored).then(
      (content) => ({ stored, content }),
      (error: Error) => ({ stored, content: stored, problem: error.message }),
    );
  const { value } = usePoll(unpack, ONCE, [stored]);
  return value?.stored === stored ? value : { content: stored };
}

function Content({ view }: { view: DataFormat }) {
  const limit = useSignal(FIRST_CHARACTERS);
  const text = useMemo(view.text, [view]);
  const shown = useMemo(
    () => coloured(visible(textStart(text, limit.value)), view.name),
    [text, limit.value],
  );
  return (
    <>
      <Scroller label="Content">
        <pre class={view.name.toLowerCase()}>{shown}</pre>
      </Scroller>
      {text.length > limit.value && (
        <p class="card-foot">
          The first {count(limit.value)} of {count(text.length)} characters
          <button type="button" onClick={() => (limit.value *= 6)}>
            Show more
          </button>
        </p>
      )}
    </>
  );
}

const TOKENS: Partial<Record<DataFormat["name"], RegExp>> = {
  JSON: /("(?:[^"\\\n]|\\.)*"?:?)/,
  XML: /(<[^<>]*>)/,
};

function coloured(text: string, name: DataFormat["name"]): ComponentChildren {
  const token = TOKENS[name];
  if (token === undefined || text.length > 2 * FIRST_CHARACTERS) return text;
  return text.split(token).map((part, index) =>
    index % 2 === 0 ? (
      part
    ) : (
      <span key={index} class={/[:>]$/.test(part) ? "key" : "string"}>
        {part}
      </span>
    ),
  );
}

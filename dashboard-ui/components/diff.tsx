import { diffLines, diffWordsWithSpace } from "diff";
import { useMemo } from "preact/hooks";
import { textEnd, textStart } from "../../src/base/shortened.ts";
import { count } from "../values/format.ts";
import { visible } from "../values/visible.ts";
import { Scroller } from "./layout.tsx";

interface Part {
  readonly value: string;
  readonly added?: boolean;
  readonly removed?: boolean;
}

/** Comparing can take quadratic time. After this time the whole text counts as replaced. */
const TIMEOUT = { timeout: 300 };

/** The difference between two texts: by line, or by word if both have only one line. */
export function Diff({ label, before, after }: { label: string; before: string; after: string }) {
  const isByLine = (before + after).includes("\n");
  const parts = useMemo((): readonly Part[] => {
    const found = isByLine ? diffLines(before, after, TIMEOUT) : diffWordsWithSpace(before, after, TIMEOUT);
    return (
      found ?? [
        { value: before, removed: true },
        { value: after, added: true },
      ]
    );
  }, [before, after]);
  return (
    <div class="field">
      {label}
      <Scroller label={label}>
        <pre class={isByLine ? "diff lines" : "diff"}>
          {before === after ? (
            <span class="muted">The data is the same.</span>
          ) : (
            parts.map(({ value, added, removed }, index) => {
              const Tag = added ? "ins" : removed ? "del" : "span";
              return <Tag key={index}>{visible(endsOf(value, Tag === "span" ? 200 : 10_000))}</Tag>;
            })
          )}
        </pre>
      </Scroller>
    </div>
  );
}

function endsOf(text: string, length: number): string {
  if (text.length <= 3 * length) return text;
  return `${textStart(text, length)}\n⋯ ${count(text.length - 2 * length)} more characters ⋯\n${textEnd(text, length)}`;
}

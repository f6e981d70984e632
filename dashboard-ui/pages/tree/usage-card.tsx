import { useEffect, useRef, useState } from "preact/hooks";
import type { UsageReport, UsageRow } from "../../../src/actions/usage-report.ts";
import { weightOf } from "../../../src/protocol/children-scan.ts";
import { Card, Table } from "../../components/layout.tsx";
import { PathLink, Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { failureOf, stream, token } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { revision } from "../../state/use-poll.ts";
import { about } from "../../state/visitor.ts";
import { bytes, count, plural, timeOfDay } from "../../values/format.ts";
import { nameOf } from "../../values/paths.ts";
import { requested } from "../dialogs/requested.tsx";

const LEVEL_PX = 46;
/** Narrower blocks are left to the table. */
const SHARE_MIN = 0.01;
const HUES = [240, 160, 35, 330, 200, 90, 280];

/** The result of `menagerie du` for a subtree, as an icicle chart and a table. */
export function UsageCard({ path }: { path: string }) {
  // A separate dashboard may face Apache, where measuring takes a request for each znode.
  const [run, setRun] = useState(about.value?.isEmbedded ? 1 : 0);
  const [state, setState] = useState<number | UsageReport | string>();
  const [time, setTime] = useState(0);
  // The visitor's own writes are measured when their dialog has closed, because it may take several steps.
  const writes = useRef(0);
  if (requested.value === undefined) writes.current = revision.value;
  useEffect(() => {
    if (run === 0) return;
    const stopper = new AbortController();
    const measure = async (): Promise<void> => {
      setState(0);
      setTime(Date.now());
      for await (const piece of stream("usage", { path }, stopper.signal)) setState(piece);
    };
    measure().catch((error) => stopper.signal.aborted || setState(failureOf(error).message));
    return () => stopper.abort();
  }, [run, token.value, writes.current]);
  return (
    <Card
      title="Subtree size"
      note={typeof state === "object" ? `measured at ${timeOfDay(time)}` : undefined}
      actions={
        <button type="button" onClick={() => setRun(run + 1)}>
          {run === 0 ? "Measure" : "Measure again"}
        </button>
      }
    >
      <div class="usage">
        {state === undefined && <p class="hint">Reads the size of every znode below this one.</p>}
        {typeof state === "number" && <p class="hint">Counted {plural(state, "znode")}…</p>}
        {typeof state === "string" && <Notice tone="warn">{state}</Notice>}
        {typeof state === "object" && <Summary report={state} />}
      </div>
      {typeof state === "object" && (
        <details class="usage-table">
          <summary>Largest subtrees</summary>
          <Table label="Largest subtrees" columns={["Subtree", "Znodes", "Data"]} numbersFrom={1}>
            {state.subtrees.map((row) => (
              <tr key={row.path}>
                <td>
                  <div style={{ paddingLeft: `${Math.min(row.depth, 8) * 14}px` }}>
                    <PathLink path={row.path} />
                  </div>
                </td>
                <td class="number">{count(row.znodes)}</td>
                <td class="number">{bytes(row.bytes)}</td>
              </tr>
            ))}
          </Table>
        </details>
      )}
    </Card>
  );
}

function Summary({ report: { subtrees, widest, unreadable } }: { report: UsageReport }) {
  const blocks = blocksOf(subtrees);
  return (
    <>
      {/* The table has the same links for keyboards and screen readers. */}
      <div
        class="icicle"
        aria-hidden="true"
        style={{ height: `${(Math.max(...blocks.map(({ depth }) => depth)) + 1) * LEVEL_PX}px` }}
      >
        {blocks.map((block) => {
          const size = `${plural(block.znodes, "znode")}, ${bytes(block.bytes)}`;
          return (
            <a
              key={`${block.depth} ${block.path}`}
              href={hrefOf("tree", block.path)}
              tabIndex={-1}
              class={block.isRest || block.depth === 0 ? "neutral" : ""}
              title={`${block.isRest ? "Other children of " : ""}${block.path}: ${size}`}
              style={{
                left: `${block.start * 100}%`,
                width: `${block.share * 100}%`,
                top: `${block.depth * LEVEL_PX}px`,
                height: `${LEVEL_PX}px`,
                "--hue": String(block.hue),
              }}
            >
              <strong>
                <Text>{block.isRest ? "Other children" : nameOf(block.path) || "/"}</Text>
              </strong>
              <small>{size}</small>
            </a>
          );
        })}
      </div>
      <p class="hint">
        Widths show approximate memory.
        {widest && (
          <>
            {" "}
            <PathLink path={widest.path} /> has the most children: {count(widest.children)}.
          </>
        )}
        {unreadable.count > 0 && (
          <>
            {" "}
            Left out: {plural(unreadable.count, "unreadable subtree")}, such as{" "}
            <PathLink path={unreadable.paths[0]!} />.
          </>
        )}
      </p>
    </>
  );
}

interface Block extends UsageRow {
  /** As shares of the whole width. */
  readonly start: number;
  readonly share: number;
  readonly hue: number;
  /** True for the children of `path` that have no row. */
  readonly isRest?: true;
}

function blocksOf(rows: readonly UsageRow[]): Block[] {
  const total = weightOf(rows[0]!);
  const starts = [0];
  const blocks: Block[] = [];
  let branch = -1;
  for (const row of rows) {
    if (row.depth === 1) branch++;
    const block = {
      ...row,
      start: starts[row.depth]!,
      share: weightOf(row) / total,
      hue: HUES.at(branch % HUES.length)!,
    };
    const end = block.start + block.share;
    starts.splice(row.depth, 2, end, block.start);
    blocks.push(block);
    if (row.others === undefined) continue;
    const share = weightOf(row.others) / total;
    blocks.push({ ...block, ...row.others, depth: row.depth + 1, start: end - share, share, isRest: true });
  }
  return blocks.filter(({ share }) => share >= SHARE_MIN);
}

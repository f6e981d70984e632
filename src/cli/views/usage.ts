import { measureUsage, type UsageOptions } from "../../actions/usage.ts";
import type { UsageRow } from "../../actions/usage-report.ts";
import type { Denied, Size } from "../../protocol/children-scan.ts";
import { byteCount } from "../print/byte-count.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import type { ViewContext } from "./view-context.ts";

/** Prints the sizes of a subtree and of its largest parts. */
export async function showUsage(
  path: string,
  { levels, top }: Pick<UsageOptions, "levels" | "top">,
  { client, signal, isJson, out, emit, paint }: ViewContext,
): Promise<Denied> {
  const report = await withProgressBar("Counting", isJson, (onProgress) =>
    measureUsage(client, path, { levels, top, signal, onProgress }),
  );
  emit(report);
  const print = ({ znodes, bytes }: Size, depth: number, label: string): void =>
    out(`${String(znodes).padStart(9)} ${byteCount(bytes).padStart(10)}  ${"  ".repeat(depth)}${label}`);
  const ancestors: UsageRow[] = [];
  const closeFrom = (level: number): void => {
    for (const { others, depth } of ancestors.splice(level).reverse())
      if (others !== undefined) print(others, depth + 1, paint.dim("(other children)"));
  };
  out("   ZNODES       DATA  PATH");
  for (const row of report.subtrees) {
    closeFrom(row.depth);
    print(row, row.depth, row.path);
    ancestors.push(row);
  }
  closeFrom(0);
  if (report.widest !== undefined)
    out(`\n${report.widest.path} has the most children: ${report.widest.children}`);
  return report.unreadable;
}

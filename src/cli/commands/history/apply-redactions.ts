import type { Client } from "../../../client/client.ts";
import { markerOf, REDACTIONS_PATH } from "../../../core/access/redactions.ts";
import { type HistoryLine, MAY_BE_ONLY_COPY } from "../../../protocol/history.ts";
import { isCode } from "../../../protocol/is-code.ts";
import { childOf, parentOf } from "../../../protocol/path.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";

/**
 * Turns each step of an undo that would write a redacted value into a conflict. A plan that was made from files knows
 * no redactions, so the server that applies it is queried.
 * @param isOperation whether the plan reverts one operation. That may be a move, so its deletes need all its creates.
 */
export async function* applyRedactions(
  lines: AsyncIterable<HistoryLine>,
  client: Client,
  isOperation = false,
): AsyncIterable<HistoryLine> {
  const markers = await markersOn(client);
  const leftOut = new Set<string>();
  let keepsCopies = false;
  for await (const line of lines) {
    if (keepsCopies && line.type === "step" && line.op === "delete") {
      yield { type: "conflict", path: line.path, reason: MAY_BE_ONLY_COPY };
      continue;
    }
    if (line.type !== "step" || line.op === "delete") {
      yield line;
      continue;
    }
    const { path, after } = line;
    const marker = markers.has(markerOf(path)) ? await client.exists(markerOf(path)) : null;
    const isRedacted = marker !== null && Number(after!.stat.mzxid) < marker.mzxid;
    // The steps below it rely on its old ACL, so they are left out too.
    if (!isRedacted && !isBelowAny(path, leftOut)) yield line;
    else if (!leftOut.has(path)) {
      leftOut.add(path);
      keepsCopies ||= isOperation && line.op === "create";
      yield { type: "conflict", path, reason: isRedacted ? REDACTED : BELOW_REDACTED };
    }
  }
}

const NEEDS_ADMINISTRATOR =
  "Nothing was changed, because the files may have redacted values, and only an administrator can list the redactions. Log in as one.";
const REDACTED = "its old value has been redacted";
const BELOW_REDACTED = "the old value of an ancestor has been redacted";

function isBelowAny(path: string, ancestors: ReadonlySet<string>): boolean {
  for (let at = parentOf(path); at !== undefined && ancestors.size > 0; at = parentOf(at))
    if (ancestors.has(at)) return true;
  return false;
}

async function markersOn(client: Client): Promise<Set<string>> {
  await client.sync("/");
  const stat = await client.exists(REDACTIONS_PATH).catch((error: unknown) => {
    throw isCode(error, "NOAUTH") ? new CliError(NEEDS_ADMINISTRATOR, CliExit.failed, "NOAUTH") : error;
  });
  if (stat === null) return new Set();
  const { children } = await client.children(REDACTIONS_PATH);
  return new Set(children.map((name) => childOf(REDACTIONS_PATH, name)));
}

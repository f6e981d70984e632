import type { Answers } from "../../../src/dashboard/shared/api.ts";
import type { ChangeLine, HistoricalZnodeJson } from "../../../src/protocol/history.ts";
import { Diff } from "../../components/diff.tsx";
import { Badge, Card, Table } from "../../components/layout.tsx";
import { PathLink, Text } from "../../components/links.tsx";
import { fromBase64, hexDump } from "../../values/bytes.ts";
import { bytes, count, plural } from "../../values/format.ts";

const KINDS = {
  create: ["good", "created"],
  delete: ["bad", "deleted"],
  setData: ["info", "changed"],
  setACL: ["warn", "new ACL"],
} as const;

/** The znodes of a subtree at one moment. Those that its txn has changed are marked. */
export function SubtreeCard({ path, zxid, past }: { path: string; zxid: string; past: Answers["past"] }) {
  const { znodes, hasMore, changes } = past;
  if (znodes.length === 0) return <Card title="Subtree" note={`did not exist at ${zxid}`} />;
  const kinds = new Map(changes.map((change) => [change.path, change.kind]));
  return (
    <Card title="Subtree" note={`${hasMore ? "the first " : ""}${plural(znodes.length, "znode")} at ${zxid}`}>
      <Table label={`${path} in the past`} columns={["Path", "Data", "Size", "Version"]} numbersFrom={2}>
        {znodes.map((znode) => (
          <tr key={znode.path}>
            <td>
              <PathLink path={znode.path} /> <Kind kind={kinds.get(znode.path)} />
            </td>
            {znode.type === "hidden" ? (
              <td class="muted" colSpan={3}>
                You may not read this
              </td>
            ) : (
              <>
                <td class="preview">
                  {"data" in znode ? <Text>{textOf(znode)}</Text> : <span class="muted">binary</span>}
                </td>
                <td class="number">{bytes(znode.stat.dataLength)}</td>
                <td class="number">{znode.stat.version}</td>
              </>
            )}
          </tr>
        ))}
      </Table>
    </Card>
  );
}

/** What one txn changed, and who made it. */
export function ChangesCard({ changes, total }: { changes: readonly ChangeLine[]; total: number }) {
  return (
    <Card title="Change" note={<Text>{authorOf(changes[0]!)}</Text>}>
      {changes.map(({ kind, path, before, after }, index) => {
        const [old = "", fresh = ""] = [before, after].map((znode) =>
          kind === "setACL" ? znode?.acl.join("\n") : textOf(znode),
        );
        return (
          <div key={index} class="past-change">
            <p>
              <Kind kind={kind} /> <PathLink path={path} />
            </p>
            {old !== fresh && (
              <Diff
                label={`${kind === "setACL" ? "ACL" : "Data"}${changes.length > 1 ? ` of change ${index + 1}` : ""}`}
                before={old}
                after={fresh}
              />
            )}
            {[before, after].some(isCut) && (
              <p class="hint">Only the beginning of this large znode is compared.</p>
            )}
          </div>
        );
      })}
      {total > changes.length && (
        <p class="card-foot">
          The first {count(changes.length)} of {count(total)} changes
        </p>
      )}
    </Card>
  );
}

function Kind({ kind }: { kind: ChangeLine["kind"] | undefined }) {
  return kind ? <Badge tone={KINDS[kind][0]}>{KINDS[kind][1]}</Badge> : null;
}

function authorOf({ session, cause, sessionEnd, users = [], addresses = [] }: ChangeLine): string {
  if (session === "0x0") return "by the server";
  const who = [`session ${session}`, ...users, ...addresses].join(" · ");
  return cause === "sessionEnd"
    ? `at the ${sessionEnd === "expired" ? "expiry" : "end"} of ${who}`
    : `by ${who}`;
}

function textOf(znode: HistoricalZnodeJson | null): string {
  if (znode === null) return "";
  return (
    ("data" in znode ? (znode.data ?? "") : hexDump(fromBase64(znode.dataBase64))) + (isCut(znode) ? "…" : "")
  );
}

function isCut(znode: HistoricalZnodeJson | null): boolean {
  if (znode === null) return false;
  const data = "data" in znode ? new TextEncoder().encode(znode.data ?? "") : fromBase64(znode.dataBase64);
  return data.length < znode.stat.dataLength;
}

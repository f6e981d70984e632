import type { Responses } from "../../../src/dashboard/shared/api.ts";
import type { ChangeLine } from "../../../src/protocol/history.ts";
import { Badge, Card, Table } from "../../components/layout.tsx";
import { Path, Text } from "../../components/links.tsx";
import { hrefAt } from "../../state/route.ts";
import { bytes, count, plural } from "../../values/format.ts";
import { RestoreButton } from "../dialogs/requested.tsx";
import { textOf, ZnodeDiff } from "./data-diff.tsx";

const KINDS = {
  create: ["good", "created"],
  delete: ["bad", "deleted"],
  setData: ["info", "changed"],
  setACL: ["warn", "ACL changed"],
} as const;

/** The znodes of a subtree at one point in time. Those that its txn has changed are marked. */
export function SubtreeCard({
  path,
  zxid,
  historical,
}: {
  path: string;
  zxid: string;
  historical: Responses["past"];
}) {
  const { znodes, hasMore, changes } = historical;
  if (znodes.length === 0) return <Card title="Subtree" note={`did not exist at ${zxid}`} />;
  const kinds = new Map(changes.map((change) => [change.path, change.kind]));
  return (
    <Card
      title="Subtree"
      note={`${hasMore ? "the first " : ""}${plural(znodes.length, "znode")} at ${zxid}`}
      actions={<RestoreButton label="Restore subtree" path={path} scope="subtree" from={zxid} />}
    >
      <Table label={`${path} in the past`} columns={["Path", "Data", "Size", "Version"]} numbersFrom={2}>
        {znodes.map((znode) => (
          <tr key={znode.path}>
            <td>
              <HistoricalLink path={znode.path} zxid={zxid} /> <Kind kind={kinds.get(znode.path)} />
            </td>
            {znode.type === "hidden" ? (
              <td class="muted" colSpan={3}>
                No access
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
export function ChangesCard({
  path,
  changes,
  total,
}: {
  path: string;
  changes: readonly ChangeLine[];
  total: number;
}) {
  const own = changes.findLast((change) => change.path === path);
  const restore = (
    <>
      <RestoreButton label="Undo this change" path={path} scope="subtree" zxid={changes[0]!.zxid} />
      {own?.after && <RestoreButton label="Restore this version" path={path} scope="znode" from={own.zxid} />}
    </>
  );
  return (
    <Card title="Change" note={<Text>{authorOf(changes[0]!)}</Text>} actions={restore}>
      {changes.map(({ kind, path: changed, zxid, before, after }, index) => (
        <div key={index} class="past-change">
          <p>
            <Kind kind={kind} /> <HistoricalLink path={changed} zxid={zxid} />
          </p>
          <ZnodeDiff
            kind={kind}
            before={before}
            after={after}
            suffix={changes.length > 1 ? ` of change ${index + 1}` : ""}
          />
        </div>
      ))}
      {total > changes.length && (
        <p class="card-foot">
          The first {count(changes.length)} of {count(total)} changes
        </p>
      )}
    </Card>
  );
}

function HistoricalLink({ path, zxid }: { path: string; zxid: string }) {
  return (
    <a href={hrefAt(path, zxid)}>
      <Path path={path} />
    </a>
  );
}

/** The kind of a change as a badge. */
export function Kind({ kind }: { kind: ChangeLine["kind"] | undefined }) {
  return kind ? <Badge tone={KINDS[kind][0]}>{KINDS[kind][1]}</Badge> : null;
}

/** Who made a change, as far as the server knows. */
export function authorOf({
  session,
  cause,
  sessionEnd,
  clientName,
  users = [],
  addresses = [],
}: ChangeLine): string {
  if (session === "0x0") return "by the server";
  const who = [`session ${session}`, ...(clientName ? [`"${clientName}"`] : []), ...users, ...addresses].join(
    " · ",
  );
  return cause === "sessionEnd"
    ? `at the ${sessionEnd === "expired" ? "expiry" : "end"} of ${who}`
    : `by ${who}`;
}

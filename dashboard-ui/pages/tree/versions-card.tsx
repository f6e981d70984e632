import { useSignal } from "@preact/signals";
import type { Responses } from "../../../src/dashboard/shared/api.ts";
import type { ChangeLine } from "../../../src/protocol/history.ts";
import { Card, Table } from "../../components/layout.tsx";
import { Text } from "../../components/links.tsx";
import { Loaded } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { hrefAt } from "../../state/route.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { bytes, dateAndTime } from "../../values/format.ts";
import { RestoreButton } from "../dialogs/requested.tsx";
import { authorOf, Kind } from "./history-cards.tsx";

/** The changes of one znode, newest first. Each is a link to the state that it left. */
export function VersionsCard({ path, selected }: { path: string; selected: string }) {
  const until = useSignal("now");
  const polled = usePoll<Responses["versions"]>(
    (_, outdated) => call("versions", { path, to: until.value }, outdated),
    ONCE,
    [until.value],
  );
  const page = (label: string, to: string) => (
    <button type="button" onClick={() => (until.value = to)}>
      {label}
    </button>
  );
  return (
    <Loaded polled={polled}>
      {({ versions, hasMore }) => (
        <div class="versions">
          <Card
            title="Versions"
            note={versions.length === 0 ? "none in the retained history" : "newest first"}
            actions={
              <>
                {until.value === "now" && versions[0]?.kind === "delete" && (
                  <RestoreButton label="Restore deleted znode" path={path} scope="subtree" />
                )}
                {until.value !== "now" && page("Newest", "now")}
                {hasMore && page("Older", String(Number(versions.at(-1)!.zxid) - 1))}
              </>
            }
          >
            {versions.length > 0 && (
              <Table
                label="Versions"
                columns={["Version", "Change", "Time", "Author", "Size"]}
                numbersFrom={4}
              >
                {versions.map((change, index) => (
                  <Version key={index} change={change} isSelected={change.zxid === selected} />
                ))}
              </Table>
            )}
          </Card>
        </div>
      )}
    </Loaded>
  );
}

function Version({ change, isSelected }: { change: ChangeLine; isSelected: boolean }) {
  const { path, zxid, kind, time, after } = change;
  const name = kind === "setACL" ? `ACL version ${after?.stat.aversion}` : `Version ${after?.stat.version}`;
  return (
    <tr>
      <td>
        <a href={hrefAt(path, zxid)} title={`zxid ${zxid}`} aria-current={isSelected ? "true" : undefined}>
          {after === null ? "Deletion" : name}
        </a>
      </td>
      <td>
        <Kind kind={kind} />
      </td>
      <td>{dateAndTime(Date.parse(time))}</td>
      <td class="author">
        <Text>{authorOf(change).replace(/^by /, "")}</Text>
      </td>
      <td class="number">{bytes(after?.stat.dataLength)}</td>
    </tr>
  );
}

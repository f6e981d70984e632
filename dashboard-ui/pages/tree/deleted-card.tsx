import type { Responses } from "../../../src/dashboard/shared/api.ts";
import { Card, Table } from "../../components/layout.tsx";
import { Path, Text } from "../../components/links.tsx";
import { call } from "../../state/api.ts";
import { hrefAt } from "../../state/route.ts";
import { ONCE, usePoll } from "../../state/use-poll.ts";
import { dateAndTime } from "../../values/format.ts";
import { authorOf } from "./history-cards.tsx";

/** The children of a znode that were deleted last. Each is a link to its deletion, where it can be undone. */
export function DeletedCard({ path }: { path: string }) {
  const { deletions = [], since } =
    usePoll<Responses["deleted"]>((_, outdated) => call("deleted", { path }, outdated), ONCE).value ?? {};
  if (deletions.length === 0 && since === undefined) return null;
  return (
    <Card title="Recently deleted children" note="newest first">
      {deletions.length > 0 && (
        <Table label="Recently deleted children" columns={["Path", "Time", "Author"]}>
          {deletions.map((change) => (
            <tr key={change.path}>
              <td>
                <a href={hrefAt(change.path, change.zxid)}>
                  <Path path={change.path} />
                </a>
              </td>
              <td>{dateAndTime(Date.parse(change.time))}</td>
              <td class="author">
                <Text>{authorOf(change).replace(/^by /, "")}</Text>
              </td>
            </tr>
          ))}
        </Table>
      )}
      {since && (
        <p class="card-foot">
          Only deletions after {since.fromTime ? dateAndTime(Date.parse(since.fromTime)) : since.from} are
          listed. For an older one, enter the child's path in the search field.
        </p>
      )}
    </Card>
  );
}

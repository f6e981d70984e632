import type { ComponentChildren } from "preact";
import type { ClientLabel, TrafficProblems, TrafficUsage } from "../../src/admin/top-traffic.ts";
import { Badge, Card, Table } from "../components/layout.tsx";
import { Path, Text } from "../components/links.tsx";
import { count } from "../values/format.ts";

/** One failure in a minute must not be rounded to zero. */
export function problemRate(perSecond: number): string {
  return perSecond < 10 ? String(Math.round(perSecond * 100) / 100) : count(Math.round(perSecond));
}

/** Clients that compete for a lock or a scheduled run get these errors when all is well. */
const isConflict = ({ code }: { code: string }): boolean => code === "BADVERSION" || code === "NODEEXISTS";
const CONFLICTS = "BADVERSION and NODEEXISTS are normal where clients compete, as for a job or a lock.";

/** The limited clients and the failing requests. A list that is empty is left out. */
export function Problems({ problems }: { problems: TrafficProblems }) {
  const client = ({ address, identity }: ClientLabel) => <Text>{`${address} ${identity}`}</Text>;
  const code = (row: { code: string }) => <Badge tone={isConflict(row) ? "plain" : "bad"}>{row.code}</Badge>;
  const codes = problems.errors.map((row) => `${row.code} ${problemRate(row.requests)}/s`).join(", ");
  return (
    <>
      <Rates
        title="Limited clients"
        note="requests that a limit has delayed or rejected"
        columns={["Client", "Rule"]}
        rows={problems.limited}
        cells={(row) => [client(row), <Text key="rule">{row.rule}</Text>]}
      />
      <Rates
        title="Failing paths"
        note={codes}
        foot={problems.error_paths.some(isConflict) && CONFLICTS}
        columns={["Path", "Error"]}
        rows={problems.error_paths}
        cells={(row) => [<Path key="path" path={row.path} />, code(row)]}
      />
      <Rates
        title="Failing clients"
        columns={["Client", "Error"]}
        rows={problems.error_clients}
        cells={(row) => [client(row), code(row)]}
      />
    </>
  );
}

function Rates<Row extends TrafficUsage>(props: {
  title: string;
  note?: string;
  foot?: string | false;
  columns: readonly string[];
  rows: readonly Row[];
  cells(row: Row): ComponentChildren[];
}) {
  const { title, note, columns, rows, cells } = props;
  if (rows.length === 0) return null;
  return (
    <Card title={title} note={note}>
      <div class="rates">
        <Table label={title} columns={[...columns, "Requests/s"]} numbersFrom={columns.length}>
          {rows.map((row, at) => (
            <tr key={at}>
              {cells(row).map((cell, column) => (
                <td key={column}>{cell}</td>
              ))}
              <td class="number" data-label="Requests/s">
                {problemRate(row.requests)}
              </td>
            </tr>
          ))}
        </Table>
      </div>
      {props.foot && <p class="card-foot">{props.foot}</p>}
    </Card>
  );
}

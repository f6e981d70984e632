import { useSignal, useSignalEffect } from "@preact/signals";
import { useRef } from "preact/hooks";
import type { DeadLetterPage, DeadLetterRow } from "../../../src/applications/types.ts";
import { gapsOf } from "../../../src/applications/wording.ts";
import { textStart } from "../../../src/base/shortened.ts";
import { Card } from "../../components/layout.tsx";
import { Pager } from "../../components/pager.tsx";
import { SortedTable, type TableSort } from "../../components/sorted-table.tsx";
import { Broken, Empty, Loading, Notice } from "../../components/states.tsx";
import { Cells } from "../../components/table-card.tsx";
import { call } from "../../state/api.ts";
import { pauseAfter, usePoll } from "../../state/use-poll.ts";
import { mayWrite } from "../../state/visitor.ts";
import { bytes, count, plural } from "../../values/format.ts";
import type { Cell } from "../../viewers/viewer.ts";
import { isWritable } from "../dialogs/requested.tsx";
import { RepairDialog, type RepairRequest, repairing, requestRepair } from "./repair-dialog.tsx";

const ORDERS: Readonly<Record<string, string>> = {
  Id: "id",
  Error: "error",
  Attempts: "attempts",
  Failed: "failed",
};
const COLUMNS = ["Id", "Data", "Error", "Attempts", "Failed"];
const DATA_LENGTH_MAX = 300;

/** A queue's dead letters, with the buttons that repair them. The card appears with the first one, and then stays. */
export function DeadLettersCard({ queue, count: known }: { queue: string; count?: number }) {
  const hasHadAny = useRef(false);
  hasHadAny.current ||= known !== 0;
  return hasHadAny.current ? <Letters queue={queue} /> : null;
}

function Letters({ queue }: { queue: string }) {
  const sort = useSignal<TableSort>({ column: "Failed", isDescending: false });
  const page = useSignal(1);
  const result = useSignal("");
  useSignalEffect(() => {
    if (sort.value) page.value = 1;
  });
  const load = async (): Promise<DeadLetterPage> => {
    const { column, isDescending } = sort.value;
    // The column shows ages, which ascend as the times descend.
    const direction = isDescending !== (column === "Failed") ? "descending" : "ascending";
    const query = { path: queue, order: ORDERS[column], direction };
    const loaded = await call("deadLetters", { ...query, page: page.value });
    return loaded.page > loaded.pages ? call("deadLetters", { ...query, page: loaded.pages }) : loaded;
  };
  const { value, failure } = usePoll(load, (loaded) => pauseAfter(loaded?.coverage.cost, 4000), [
    sort.value,
    page.value,
  ]);
  const buttons = (letter?: DeadLetterRow) =>
    (["retry", "discard"] as const).map((action) => {
      const label = action === "retry" ? "Retry" : "Discard";
      const request: RepairRequest = { queue, action, letter };
      return (
        <button
          key={action}
          type="button"
          class={action === "discard" ? "danger" : ""}
          aria-label={letter && `${label} ${letter.id}`}
          onClick={() => requestRepair(request)}
        >
          {letter ? label : `${label} all`}
        </button>
      );
    });
  const columns = isWritable.value ? [...COLUMNS, "Actions"] : COLUMNS;
  const request = repairing.value;
  return (
    <Card
      title="Dead letters"
      note={value && plural(value.total, "job")}
      actions={isWritable.value && !!value?.total && buttons()}
    >
      {result.value && (
        <div class="outcome">
          <Notice tone="good">{result.value}</Notice>
        </div>
      )}
      {failure && value && <Notice tone="warn">{`This may be out of date. ${failure.message}`}</Notice>}
      {value?.coverage.isComplete === false && (
        <Notice tone="warn">{gapsOf(value.coverage).join(" ")}</Notice>
      )}
      {value === undefined && (failure ? <Broken failure={failure} /> : <Loading />)}
      {value?.total === 0 && <Empty icon="good" title="No dead letters" />}
      {value && value.total > 0 && (
        <>
          <SortedTable label="Dead letters" columns={columns} fixed={["Data", "Actions"]} sort={sort}>
            {value.letters.map((letter) => (
              <tr key={letter.id} class="viewer dead-letter">
                <Cells columns={columns} row={rowOf(letter)} />
                {isWritable.value && (
                  <td class="wide">
                    <div class="actions">{buttons(letter)}</div>
                  </td>
                )}
              </tr>
            ))}
          </SortedTable>
          <Pager page={value.page} rows={value.total} onChange={(next) => (page.value = next)} />
        </>
      )}
      {request?.queue === queue && mayWrite.value && (
        <RepairDialog request={request} onDone={(text) => (result.value = text)} />
      )}
    </Card>
  );
}

function rowOf({ id, path, data, bytes: size, error, attempts, failedAtMs }: DeadLetterRow): Cell[] {
  const text = data ?? `${bytes(size)}, not shown`;
  return [
    { text: id, path },
    text.length > DATA_LENGTH_MAX ? `${textStart(text, DATA_LENGTH_MAX)}…` : text,
    error,
    count(attempts),
    { since: failedAtMs },
  ];
}

import { useEffect, useMemo, useState } from "preact/hooks";
import type { ChangeLine, HistoricalZnodeJson } from "../../../src/protocol/history.ts";
import { Diff } from "../../components/diff.tsx";
import { Table } from "../../components/layout.tsx";
import { Text } from "../../components/links.tsx";
import { fromBase64, hexDump } from "../../values/bytes.ts";
import { fieldChanges, SMALL_SCANNERS } from "../../values/field-changes.ts";
import { count } from "../../values/format.ts";
import { indentJson, indentXml, isJson, isXml } from "../../values/indent.ts";
import { languageOf } from "../../values/syntax.ts";
import { loadEditor } from "../dialogs/data-field.tsx";

const FIELDS_MAX = 50;
/** Larger YAML and XML would take seconds to parse. */
const PARSED_CHARS_MAX = 128 * 1024;

/** The fields that differ, where the data has fields, and the difference of the text. */
export function DataDiff({ label, before, after }: { label: string; before: string; after: string }) {
  const [scanners, setScanners] = useState(SMALL_SCANNERS);
  useEffect(() => {
    if (!["YAML", "XML"].includes(languageOf("", before)) || before.length > PARSED_CHARS_MAX) return;
    // Without the chunk, the difference of the text is still shown.
    loadEditor().then(
      ({ ALL_SCANNERS }) => setScanners(ALL_SCANNERS),
      () => undefined,
    );
  }, [before]);
  const fields = useMemo(() => fieldChanges(before, after, scanners), [before, after, scanners]);
  const [old, next] = useMemo(() => comparable(before, after), [before, after]);
  const cell = (value: string | undefined) => (
    <td>{value === undefined ? <span class="muted">(absent)</span> : <Text>{value}</Text>}</td>
  );
  return (
    <>
      {fields?.length === 0 && before !== after && (
        <p class="hint">
          No field differs. The change is elsewhere, such as in the layout, the order or a comment.
        </p>
      )}
      {fields !== undefined && fields.length > 0 && (
        <div class="field fields-diff">
          <Table label={`${label}: fields`} columns={["Field", "Before", "After"]}>
            {fields.slice(0, FIELDS_MAX).map((field) => (
              <tr key={field.path}>
                {cell(field.path || "(root)")}
                {cell(field.before)}
                {cell(field.after)}
              </tr>
            ))}
          </Table>
          {fields.length > FIELDS_MAX && (
            <p class="hint">{count(fields.length - FIELDS_MAX)} more fields differ.</p>
          )}
        </div>
      )}
      <Diff label={label} before={old} after={next} />
      {(old !== before || next !== after) && (
        <p class="hint">Both versions are indented for this comparison.</p>
      )}
    </>
  );
}

/** A document on one line is compared in its indented form, unless that would hide the whole difference. */
function comparable(before: string, after: string): [string, string] {
  const both = [before, after];
  const indent = both.every(isJson) ? indentJson : both.every(isXml) ? indentXml : undefined;
  if (indent === undefined || both.every((text) => text.trim().includes("\n"))) return [before, after];
  const old = indent(before);
  const next = indent(after);
  return old === next ? [before, after] : [old, next];
}

/** What one change did to a znode's data or ACL. */
export function ZnodeDiff(props: {
  kind: ChangeLine["kind"];
  before: HistoricalZnodeJson | null;
  after: HistoricalZnodeJson | null;
  suffix?: string;
}) {
  const { kind, before, after, suffix = "" } = props;
  const [old = "", next = ""] = [before, after].map((znode) =>
    kind === "setACL" ? `${znode?.acl.join("\n")}\n` : textOf(znode),
  );
  return (
    <>
      {old !== next && (
        <DataDiff label={`${kind === "setACL" ? "ACL" : "Data"}${suffix}`} before={old} after={next} />
      )}
      {[before, after].some(isCut) && <p class="hint">Only the beginning of this large znode is compared.</p>}
    </>
  );
}

/** The data as text or as a hex dump, with an ellipsis if it was cut. */
export function textOf(znode: HistoricalZnodeJson | null): string {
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

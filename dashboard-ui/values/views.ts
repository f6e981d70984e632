import { hexDump, utf8Of } from "./bytes.ts";
import { indentJson, indentXml, isJson, isXml } from "./indent.ts";
import { isJavaStream, javaStrings } from "./java-strings.ts";

/** One way to read a znode's data. */
export interface DataFormat {
  readonly name: "JSON" | "XML" | "Java" | "Text" | "Number" | "Hex";
  text(): string;
}

/** The views that make sense for these bytes, the most likely first. */
export function viewsOf(bytes: Uint8Array): DataFormat[] {
  const text = utf8Of(bytes);
  const isText = text !== undefined && !bytes.some((byte) => byte < 7);
  const asText: DataFormat = { name: "Text", text: () => text ?? new TextDecoder().decode(bytes) };
  const candidates: (DataFormat | false)[] = [
    isJavaStream(bytes) && { name: "Java", text: () => javaStrings(bytes) },
    isText && isJson(text) && { name: "JSON", text: () => indentJson(text) },
    isText && isXml(text) && { name: "XML", text: () => indentXml(text) },
    isText && asText,
    (bytes.length === 4 || bytes.length === 8) && { name: "Number", text: () => numberOf(bytes) },
    { name: "Hex", text: () => hexDump(bytes) },
    !isText && asText,
  ];
  return candidates.filter((view) => view !== false);
}

/** A signed big-endian int or long, as Curator's counters store it. */
function numberOf(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return String(bytes.length === 4 ? view.getInt32(0) : view.getBigInt64(0));
}

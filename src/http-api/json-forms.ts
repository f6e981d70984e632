import { Buffer, isUtf8 } from "node:buffer";
import type { Stat } from "../protocol/records/data.ts";
import { zxidText } from "../protocol/zxid.ts";
import { badRequest } from "./api-error.ts";

/** A znode's data in JSON. */
export interface JsonData {
  readonly data?: string | null | undefined;
  readonly encoding?: "utf8" | "base64" | undefined;
}

/** Data is shown as text if that loses no byte, and as base64 otherwise. */
export function dataToJson(bytes: Uint8Array | null): JsonData {
  if (bytes === null) return { data: null, encoding: "utf8" };
  const encoding = isUtf8(bytes) ? "utf8" : "base64";
  return { data: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding), encoding };
}

/** The inverse of {@link dataToJson}. Node would silently skip or replace what it cannot convert, so this checks. */
export function dataFromJson({ data = "", encoding = "utf8" }: JsonData): Uint8Array | null {
  if (data === null) return null;
  const bytes = Buffer.from(data, encoding);
  if (bytes.toString(encoding) === (encoding === "base64" ? data.replace(/\s/g, "") : data)) return bytes;
  throw badRequest(
    encoding === "base64"
      ? "data is not standard base64 with padding."
      : 'data has half of a surrogate pair. Send bytes with "encoding": "base64".',
  );
}

/** Zxids and session ids are hexadecimal strings, because JSON readers round numbers of 64 bits. */
export function statToJson(stat: Stat) {
  const { czxid, mzxid, pzxid, ephemeralOwner } = stat;
  return {
    ...stat,
    czxid: zxidText(czxid),
    mzxid: zxidText(mzxid),
    pzxid: zxidText(pzxid),
    ephemeralOwner: String(ephemeralOwner),
  };
}

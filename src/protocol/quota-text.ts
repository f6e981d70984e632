import { Buffer } from "node:buffer";

/**
 * The parsed contents of a quota znode (client-protocol 9), where -1 means no limit. The text is `count=<n>,bytes=<n>`.
 * Any further keys follow an extra `=`, so that ZooKeeper 3.4 can still parse it:
 * `count=-1,bytes=-1=;byteHardLimit=20;countHardLimit=4`.
 */
export interface QuotaNumbers {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

export const NO_QUOTA: QuotaNumbers = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: -1 };

const INTEGER = /^[+-]?[0-9]+$/;

/**
 * Parses a quota znode's data, returning undefined if it is malformed. Null or empty data means no limits. Unknown keys
 * are skipped, since Apache keeps them but never uses them.
 */
export function parseQuota(data: Uint8Array | null): QuotaNumbers | undefined {
  if (data === null || data.length === 0) return NO_QUOTA;
  const text = Buffer.from(data.buffer, data.byteOffset, data.length).toString("utf8");
  const numbers: Record<string, number> = { ...NO_QUOTA };
  for (const pair of text.split(/[,;]+/)) {
    if (pair === "") continue;
    // Ignore anything from a second "=" on, such as the extra one after the value of `bytes`.
    const [key, value] = pair.split("=") as [string, string | undefined];
    if (value === undefined) return undefined;
    if (value !== "" && !INTEGER.test(value)) return undefined;
    if (Object.hasOwn(NO_QUOTA, key)) numbers[key] = value === "" ? -1 : Number(value);
  }
  return numbers as unknown as QuotaNumbers;
}

/** The text of a stats znode, in ASCII. */
export function formatStats(count: number, bytes: number): Uint8Array {
  return Buffer.from(`count=${count},bytes=${bytes}`, "latin1");
}

import { unpooledCopy } from "../../base/unpooled-copy.ts";
import type { JuteReader } from "../jute-reader.ts";
import type { JuteWriter } from "../jute-writer.ts";
import {
  APACHE_PARTS,
  MULTI_HEADER_BYTES,
  type MultiOp,
  type MultiRequest,
  type MultiResult,
  partsOf,
  readMultiRequest,
  readMultiResponse,
  writeMultiRequest,
  writeMultiResponse,
  writeParts,
} from "../multi.ts";
import type { Codec } from "../record.ts";
import { checkStat } from "./bulk/reads.ts";
import { removeRecursive } from "./bulk/writes.ts";
import type { CallArguments } from "./call-arguments.ts";
import { getData } from "./get-data.ts";
import type { Operation } from "./operation.ts";

/** The client sends the two bulk operations only to a server that has offered them. */
const SENT_PARTS = new Map([...APACHE_PARTS, ...partsOf("write", [checkStat, removeRecursive])]);

const request: Codec<MultiRequest> = {
  bytesMin: MULTI_HEADER_BYTES,
  read: readMultiRequest,
  write: (writer, { ops }) => writeMultiRequest(writer, ops),
};
const reply: Codec<readonly MultiResult[]> = {
  bytesMin: MULTI_HEADER_BYTES,
  read: readMultiResponse,
  write: writeMultiResponse,
};

function writeOperations(writer: JuteWriter, { extra }: CallArguments): void {
  writeParts(writer, extra as readonly MultiOp[], SENT_PARTS);
}

function readResults(reader: JuteReader): readonly MultiResult[] {
  return readMultiResponse(reader).map((result) =>
    result.type === getData.opcode && result.data !== null
      ? { type: result.type, data: unpooledCopy(result.data), stat: result.stat }
      : result,
  );
}

/** Applies several writes atomically. */
export const multi = {
  opcode: 14,
  kind: "write",
  counter: { name: "op_count_multi", help: "multi requests" },
  cons: "MULT",
  audit: "multiOperation",
  request,
  reply,
  write: writeOperations,
  read: readResults,
} as const satisfies Operation;

/** Runs several reads against the same state. Each succeeds or fails independently. */
export const multiRead = {
  opcode: 22,
  kind: "read",
  counter: { name: "op_count_multi_read", help: "multiRead requests" },
  cons: "MLTR",
  audit: null,
  request,
  reply,
  write: writeOperations,
  read: readResults,
} as const satisfies Operation;

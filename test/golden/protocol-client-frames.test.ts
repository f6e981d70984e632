import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  decodeConnectRequest,
  decodeConnectResponse,
  encodeConnectRequest,
  writeConnectResponse,
} from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode, opName, Xid } from "../../src/protocol/opcode.ts";
import { OPERATIONS } from "../../src/protocol/operations/index.ts";
import type { Operation } from "../../src/protocol/operations/operation.ts";
import type { Codec } from "../../src/protocol/record.ts";
import * as proto from "../../src/protocol/records/proto.ts";
import { type CapturedExchange, clientExchanges } from "../support/data/vectors.ts";

/**
 * Every frame that a real server exchanged with a client is decoded, compared with the expected values (client-protocol
 * 14), and re-encoded to the same bytes.
 */

/** Decodes a record and re-encodes it. */
function transcode(
  codec: Codec<unknown> | null | undefined,
  reader: JuteReader,
  writer: JuteWriter,
): unknown {
  if (codec === null || codec === undefined) return undefined;
  const value = codec.read(reader);
  codec.write(writer, value);
  return value;
}

function operationOf(type: number): Operation | undefined {
  return Object.values<Operation>(OPERATIONS).find(({ opcode }) => opcode === type);
}

function transcodeRequest(payload: Buffer, writer: JuteWriter): { value: unknown; op: number } {
  const reader = new JuteReader(payload);
  const header = proto.RequestHeader.read(reader);
  proto.RequestHeader.write(writer, header);
  const value = {
    header: { ...header, op: opName(header.type) },
    body: transcode(operationOf(header.type)?.request, reader, writer),
  };
  expect(reader.remaining).toBe(0);
  return { value, op: header.type };
}

function transcodeReply(payload: Buffer, op: number, writer: JuteWriter): unknown {
  const reader = new JuteReader(payload);
  const header = proto.ReplyHeader.read(reader);
  proto.ReplyHeader.write(writer, header);
  const isEvent = header.xid === Xid.notification;
  const codec = isEvent ? proto.WatcherEvent : operationOf(op)?.reply;
  // A SASL rejection has a body. All other errors have only a header.
  const hasBody = header.err === 0 || op === OpCode.sasl;
  const body = hasBody ? transcode(codec, reader, writer) : undefined;
  expect(reader.remaining).toBe(0);
  return { header, body };
}

function transcodeConnect(payload: Buffer, from: string, writer: JuteWriter): unknown {
  if (from === "client") {
    const { record, hasReadOnly } = decodeConnectRequest(payload);
    writer.writeRaw(encodeConnectRequest(record, hasReadOnly));
    return { ...record, hasReadOnly };
  }
  const { record, hasReadOnly } = decodeConnectResponse(payload);
  writeConnectResponse(writer, record, hasReadOnly);
  return { ...record, hasReadOnly };
}

/** The format of the expected values: Int64 as hex, and bytes as latin1 text or hex. */
function plain(value: unknown): unknown {
  if (value instanceof Int64) return value.toString();
  if (value instanceof Uint8Array) {
    const text = Buffer.from(value).toString("latin1");
    return /^[\x20-\x7e]*$/.test(text) ? { text } : { hex: Buffer.from(value).toString("hex") };
  }
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value === "object" && value !== null) {
    const fields = Object.entries(value).filter(([, field]) => field !== undefined);
    return Object.fromEntries(fields.map(([name, field]) => [name, plain(field)]));
  }
  return value;
}

function transcodeExchange(exchange: CapturedExchange): unknown[] {
  const isConnect = /^(re)?connect |read-only connect /.test(exchange.title);
  let op = 0;
  return exchange.frames.map(({ from, payload }) => {
    const writer = new JuteWriter();
    let value: unknown;
    if (isConnect && payload.length !== 16) value = transcodeConnect(payload, from, writer);
    else if (from === "client") ({ value, op } = transcodeRequest(payload, writer));
    else value = transcodeReply(payload, op, writer);
    expect(writer.bytes().toString("hex")).toBe(payload.toString("hex"));
    return { from, ...(plain(value) as object) };
  });
}

const expected = JSON.parse(
  readFileSync(join(import.meta.dirname, "vectors/client-frames.expected.json"), "utf8"),
) as Record<string, unknown>;

describe("frames between a client and Apache ZooKeeper", () => {
  const exchanges = clientExchanges();

  it("has all 55 examples of client-protocol 14", () => {
    expect(exchanges.map((exchange) => exchange.id)).toEqual(
      Array.from({ length: 55 }, (_, i) => `G${i + 1}`),
    );
    expect(Object.keys(expected)).toHaveLength(54);
  });

  for (const exchange of exchanges) {
    if (exchange.id === "G41") continue; // The truncated request is tested below.
    it(`${exchange.id} ${exchange.title}`, () => {
      expect(transcodeExchange(exchange)).toEqual(expected[exchange.id]);
    });
  }

  it("G41 rejects the getData request that ends before its watch byte", () => {
    const exchange = exchanges.find(({ id }) => id === "G41")!;
    const reader = new JuteReader(exchange.frames[0]!.payload);
    expect(proto.RequestHeader.read(reader).type).toBe(OpCode.getData);
    expect(() => proto.GetDataRequest.read(reader)).toThrow(/boolean at offset 14 needs 1 bytes, 0 are left/);
    const reply = transcodeReply(exchange.frames[1]!.payload, OpCode.getData, new JuteWriter());
    expect(plain(reply)).toEqual({ header: { xid: 35, zxid: 20, err: -5 } });
  });
});

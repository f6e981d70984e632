import { expect, test } from "vitest";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { CONFIG_PATH } from "../../../src/protocol/path.ts";
import { Stat } from "../../../src/protocol/records/data.ts";
import { GetDataRequest, RequestHeader } from "../../../src/protocol/records/proto.ts";
import { ConfigFilter } from "../../../src/proxy/config-filter.ts";

const FULL = "server.1=a:1:2;a:3\nserver.2=b:1:2;b:3\nversion=1";
const FILTERED = "server.1=a:1:2\nserver.2=b:1:2\nversion=1";
const HEADER_BYTES = 16;
const DATA_AT = HEADER_BYTES + 4;

function replyTo(xid: number): Buffer {
  const reply = Buffer.alloc(DATA_AT + FULL.length + Stat.bytesMin);
  reply.writeInt32BE(xid);
  reply.writeInt32BE(FULL.length, HEADER_BYTES);
  reply.write(FULL, DATA_AT);
  return reply;
}

function create() {
  const filter = new ConfigFilter();
  const read = (xid: number, path: string = CONFIG_PATH, watch = true) =>
    filter.requested(
      Buffer.concat([
        RequestHeader.encode({ xid, type: OpCode.getData }),
        GetDataRequest.encode({ path, watch }),
      ]),
    );
  const answer = (xid: number) => String(filter.filtered(replyTo(xid)).subarray(DATA_AT, -Stat.bytesMin));
  return { filter, read, answer };
}

test("filters each of several pending reads, and later ones", () => {
  const { read, answer } = create();
  for (const xid of [1, 2, 3]) read(xid);
  expect(answer(1)).toBe(FILTERED);
  read(4);
  expect([2, 3, 4].map(answer)).toEqual([FILTERED, FILTERED, FILTERED]);
});

test("does not change the replies between two pending reads", () => {
  const { read, answer } = create();
  read(1);
  read(2, CONFIG_PATH, false);
  read(3, "/other");
  read(4);
  expect([1, 2, 3, Xid.ping, 4].map(answer)).toEqual([FILTERED, FULL, FULL, FULL, FILTERED]);
});

test("filters the read behind one whose reply has no data", () => {
  const { filter, read, answer } = create();
  for (const xid of [1, 2]) read(xid);
  const header = replyTo(1).subarray(0, HEADER_BYTES);
  expect(filter.filtered(header)).toBe(header);
  expect(answer(2)).toBe(FILTERED);
});

test("keeps the bytes of a host name beyond ASCII", () => {
  const { filter, read } = create();
  const reply = replyTo(1);
  reply.write("server.1=é", DATA_AT);
  read(1);
  expect(String(filter.filtered(reply).subarray(DATA_AT, -Stat.bytesMin))).toBe(FILTERED.replace("a:", "é"));
});

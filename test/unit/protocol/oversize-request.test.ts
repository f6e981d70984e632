import { expect, test } from "vitest";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { writePartHeader } from "../../../src/protocol/multi.ts";
import { OpCode, type OpName } from "../../../src/protocol/opcode.ts";
import { describeOversize, OVERSIZE_HEAD_BYTES } from "../../../src/protocol/oversize-request.ts";

function headOf(operation: OpName, path: string): Buffer {
  const writer = new JuteWriter();
  writer.writeInt(7);
  writer.writeInt(OpCode[operation]);
  if (operation.startsWith("multi")) writePartHeader(writer, OpCode.getData, -1);
  writer.writeString(path);
  return writer.bytes().subarray(0, OVERSIZE_HEAD_BYTES);
}

test.each(["setData", "multi", "multiRead"] as const)(
  "the path of %s is shown as far as it has arrived, up to 200 bytes",
  (operation) => {
    const longest = "/".padEnd(200, "a");
    expect(
      [longest, `${longest}b`, "secret"].map((path) => describeOversize(headOf(operation, path)).path),
    ).toEqual([longest, `${longest}…`, undefined]);
    const head = headOf(operation, "/ab");
    for (let missing = 0; missing <= head.length; missing++)
      expect(describeOversize(head.subarray(0, head.length - missing)).path).toBe(
        ["/ab", "/a…", "/…"][missing],
      );
  },
);

test.each(["auth", "sasl", "setWatches", "setWatches2", "ping", "closeSession"] as const)(
  "%s has neither a path nor a reply",
  (operation) => {
    expect(describeOversize(headOf(operation, "/a"))).toEqual({ operation });
  },
);

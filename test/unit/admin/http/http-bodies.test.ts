import type { ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { inChunks } from "../../../../src/admin/chunks.ts";
import { JsonList, JsonMap, jsonPieces } from "../../../../src/admin/http/json.ts";
import { limitBodyTime, uploadOf } from "../../../../src/admin/http/request-body.ts";
import { responseBody } from "../../../../src/admin/http/response-body.ts";
import { UNLIMITED_MEMORY } from "../../../../src/base/working-memory.ts";
import { ZERO_STAT } from "../../../../src/core/tree/system-znodes.ts";
import { EventFormatter } from "../../../../src/http-api/event-formatter.ts";
import { parseBody } from "../../../../src/http-api/request-bodies.ts";
import { ResponseMemory } from "../../../../src/http-api/response-memory.ts";
import { apiCall, httpRequest, httpResponse } from "../../../support/admin/http-parts.ts";
import { zx } from "../../../support/data/storage.ts";
import type { Overrides } from "../../../support/override.ts";

test.each([0, 1, 2, 3, 4, 5, 9])("a response of %i half chunks is complete", async (count) => {
  const pieces = Array.from({ length: count }, (_, at) => `${at}`.repeat(8192));
  const body = responseBody(pieces, async () => {});
  expect((Buffer.isBuffer(body) ? String(body) : await text(body)) === pieces.join("")).toBe(true);
});

test("an upload whose reader gives up stays open for the response, without an idle timeout", async () => {
  const socket = { setTimeout: vi.fn() };
  const request = httpRequest({ socket });
  request.push("start");
  for await (const _ of uploadOf(request, 500)) break;
  expect([request.destroyed, socket.setTimeout.mock.calls]).toEqual([false, [[500], [0]]]);
});

test("each operation of a multi keeps the text of its own JSON value", () => {
  const values = [
    "0",
    "false",
    "12345678901234567890",
    "[[], [1, {}]]",
    String.raw`{"data": "\\", "b": "\"},]:"}`,
    "1.0",
  ];
  const operations = values.map(
    (value) => `{"op": "check"}, {"data": "x"}, {"data": [], "data": ${value} , "path": "/,"}`,
  );
  expect(parseBody(Buffer.from(`{"lease": "[", "operations": [${operations}]}`))).toEqual({
    lease: "[",
    operations: values.flatMap((data) => [{ op: "check" }, { data: "x" }, { data, path: "/," }]),
  });
});

test("the text of an event does not depend on what other readers have got", () => {
  const event = {
    id: "1",
    kind: "dataChanged",
    path: "/a",
    zxid: zx(1),
    time: 1,
    data: Buffer.from("x"),
    stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 },
    more: true,
  } as const;
  const variants = [
    { data: null },
    {},
    { data: null },
    { id: "2", more: false },
    { data: Buffer.from("y"), stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 } },
  ];
  const shared = new EventFormatter();
  for (const each of variants.map((variant) => ({ ...event, ...variant })))
    expect(shared.format(each)).toBe(new EventFormatter().format(each));
});

async function claimed(state: Overrides<ServerResponse>) {
  const release = vi.fn();
  const claim = vi.fn().mockReturnValue({ release });
  const raw = httpResponse({ ...state, destroy: vi.fn() });
  new ResponseMemory({ ...UNLIMITED_MEMORY, claim }, (await apiCall({ reply: { raw } })).reply);
  return { raw, release, evict: claim.mock.calls[0]![1] };
}

test("a response returns its memory when it closes, or if it has closed already", async () => {
  const { raw, release } = await claimed({});
  expect(release).not.toHaveBeenCalled();
  raw.emit("close");
  for (const each of [release, (await claimed({ closed: true })).release])
    expect(each).toHaveBeenCalledOnce();
});

test.each([true, false])("an evicted response is cut off only if it has begun (%s)", async (headersSent) => {
  const { raw, evict } = await claimed({ headersSent });
  evict();
  expect(raw.destroy).toHaveBeenCalledTimes(Number(headersSent));
});

test("a chunk ends as soon as it is full", () => {
  expect([...inChunks(["a", "b", "cde", "", "f"], 2)]).toEqual(["ab", "cde", "f"]);
});

test("JSON escapes both keys and values", () => {
  const value = { '/a"\\\n': ['"\\\n', 0, false, null, {}, []] };
  expect(JSON.parse([...jsonPieces(value)].join(""))).toEqual(value);
});

test.each([JsonList, JsonMap])("a lazy collection is read only as far as it is written (%#)", (Lazy) => {
  function* entries() {
    yield ["a", 1] as const;
    expect.unreachable();
  }
  const [first] = jsonPieces(new Lazy(entries()));
  expect(first).toMatch(/^[[{]/);
});

test.each([
  ["content-length", false, false, 1, 1],
  ["transfer-encoding", false, false, 1, 1],
  ["content-length", false, true, 0, 1],
  ["content-length", true, false, 0, 0],
  ["host", false, false, 0, 0],
])(
  "at its deadline, a request with %s (complete: %s, answered: %s) gets %i errors and %i closes",
  (header, complete, headersSent, errors, closes) => {
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const socket = { write: vi.fn(), destroy: vi.fn() };
    limitBodyTime(
      httpRequest({ headers: { [header]: "1" }, complete, socket, once() {} }),
      httpResponse({ headersSent }),
      1,
    );
    vi.advanceTimersToNextTimer();
    expect(socket.write).toHaveBeenCalledTimes(errors);
    expect(socket.destroy).toHaveBeenCalledTimes(closes);
  },
);

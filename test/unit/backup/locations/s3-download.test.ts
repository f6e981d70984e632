import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { createS3Client, IDLE_TIMEOUT_MS } from "../../../../src/backup/locations/s3-client.ts";
import { download } from "../../../../src/backup/locations/s3-download.ts";
import { s3Failure } from "../../../../src/backup/locations/s3-errors.ts";
import { Bucket, s3Error } from "../../../support/data/bucket.ts";
import { nextTurn } from "../../../support/held-calls.ts";

const answer = (body: string, fields: object = {}) => ({
  Body: Readable.from([...body].map((letter) => Buffer.from(letter))),
  ...fields,
});
const half = () => answer("ab", { ContentLength: 4 });

test.each([
  ["no length", [answer("abcd")], /^abcd$/],
  ["an overlapping range", [half(), answer("bcd", { ContentRange: "bytes 1-3/*" })], /^abcd$/],
  [
    "a late range",
    [half(), answer("d", { ContentRange: "bytes 3-3/4" })],
    /did not send the range from byte 2/,
  ],
  ["an invalid range", [half(), answer("cd", { ContentRange: "some" })], /did not send the range/],
  ["another size", [half(), answer("cde", { ContentRange: "bytes 2-4/5" })], /was replaced/],
])("a download handles %s, and closes each response", async (_, answers, outcome) => {
  let next = 0;
  const chunks = download({
    where: "x",
    get: async () => answers[next++]!,
    signal: new AbortController().signal,
  });
  expect(await text(chunks).catch(String)).toMatch(outcome);
  expect(answers.every(({ Body }) => Body.destroyed)).toBe(true);
});

test("closing the store ends a download that hangs, without another attempt", async () => {
  const bucket = Object.assign(new Bucket(), { destroy: vi.fn() });
  const Body = new Readable({ read: () => bucket.store.close() });
  const get = vi.spyOn(bucket, "getObject").mockResolvedValue({ Body, ETag: "", ContentLength: 4 });
  await expect(text(bucket.store.read("a"))).rejects.toThrow("interrupted at byte 0");
  expect([get.mock.calls.length, bucket.destroy.mock.calls.length]).toEqual([1, 1]);
});

test("an empty part is listed, and its header is read without an invalid range", async () => {
  const bucket = new Bucket();
  const name = "00000001-00000000-00000000-00000000.zkbackup";
  bucket.objects.set(name, Buffer.alloc(0));
  expect([await bucket.store.list(), await text(bucket.store.read(name, 0)), bucket.gets]).toEqual([
    [{ name, bytes: 0 }],
    "",
    [],
  ]);
});

test("only a refused deletion is a denial", () => {
  const denials = (call: string) =>
    [400, 401, 403, 404, 405, 409, 500].filter(
      (status) => s3Failure("x", call, s3Error("E", status)).kind === "denied",
    );
  expect(["deleteObject", "getObject", "putObject"].map(denials)).toEqual([[400, 403, 405, 409], [], []]);
});

test("deleting an object that is gone succeeds, also where the store reports it", async () => {
  const bucket = new Bucket();
  vi.spyOn(bucket, "deleteObject").mockRejectedValue(s3Error("NoSuchKey", 404));
  await expect(bucket.store.remove(["gone"])).resolves.toBeUndefined();
});

test("a connection error without a message is named by its code", () => {
  expect(
    s3Failure("x", "getObject", { name: "AggregateError", message: "", code: "ECONNREFUSED" }).message,
  ).toContain("ECONNREFUSED");
});

test.each(["", "http://", "store:9000"])("%j is no endpoint", (endpoint) => {
  expect(() => createS3Client(endpoint)).toThrow("must be a URL");
});

test("a slow download goes on, and a silent one is resumed", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const Body = new PassThrough();
  const get = vi.fn().mockResolvedValueOnce({ Body, ContentLength: 4 }).mockResolvedValue(answer("abcd"));
  const result = text(download({ where: "x", get, signal: new AbortController().signal }));
  for (const letter of "abc") {
    Body.write(letter);
    await nextTurn();
    vi.advanceTimersByTime(IDLE_TIMEOUT_MS - 1);
  }
  vi.advanceTimersByTime(1);
  expect([await result, get.mock.calls]).toEqual(["abcd", [[{}], [{ Range: "bytes=3-" }]]]);
});

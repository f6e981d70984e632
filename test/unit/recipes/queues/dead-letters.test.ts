import { expect, test, vi } from "vitest";
import { parseFailure } from "../../../../src/recipes/queues/worker-layout.ts";
import { WorkerQueue } from "../../../../src/recipes/queues/worker-queue.ts";
import { failureText } from "../../../../src/recipes/shared/failure-text.ts";
import { utf8 } from "../../../../src/recipes/shared/znode-path.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import { advance, instantServer } from "../../../support/recipes/instant-server.ts";

const JOB = "entry-007-0000000001";

/** Each letter has the end of its id as its value. */
async function start(...suffixes: string[]) {
  const world = await instantServer();
  for (const suffix of suffixes)
    await world.other.createAll(`/q/dead/${JOB}-${suffix}`, { data: `"${suffix}"` });
  const queue = new WorkerQueue(world.zk, "/q");
  const values = async () => (await queue.deadLetters()).map(({ value }) => value);
  return { ...world, queue, values };
}

test("letters are ordered by the time of their failure, and then by id", async () => {
  const { other, values } = await start("c", "b", "d", "not-a-letter");
  await advance(1);
  await other.create(`/q/dead/${JOB}-a`, { data: "{" });
  await other.set(`/q/dead/${JOB}-b`, '"edited"');
  expect(await values()).toEqual(["edited", "c", "d", undefined]);
});

test("a letter that is discarded during a listing is left out", async () => {
  const { zk, values } = await start("a");
  vi.spyOn(zk, "get").mockRejectedValue(keeperError("NONODE"));
  expect(await values()).toEqual([]);
});

test("a job's id means its latest letter", async () => {
  const { queue, values } = await start("f", "11", "10");
  for (const rest of [["10", "f"], ["f"], []])
    expect([await queue.discard(JOB), await values()]).toEqual([true, rest]);
  expect([await queue.discard(JOB), await queue.size()]).toEqual([false, 0]);
});

test("a retry creates the queue again, and keeps the priority and the ACL", async () => {
  const { zk, queue } = await start("a");
  const acl = [{ perms: 17, id: { scheme: "world", id: "anyone" } }];
  await zk.setAcl(`/q/dead/${JOB}-a`, acl);
  expect(await queue.retry(JOB)).toBe(true);
  expect(await zk.getAcl("/q/entries/entry-007-0000000000")).toMatchObject({ acl });
});

test("a retry without a reply succeeds once, and one that loses a race does not", async () => {
  const { zk, other, queue, link } = await start("a", "b");
  await other.create("/q/entries");
  link.loseReplyOf("multi");
  const retried = queue.retry(JOB);
  await advance();
  await link.heal();
  beforeCall(zk, "multi", "", () => other.deleteAll("/q/dead"));
  expect([await retried, await queue.retry(JOB), await queue.size()]).toEqual([true, false, 1]);
});

test.each(["", "null", "{}", '{"attempts":"2","error":1}'])(
  "the damaged failure %j reads as empty",
  (text) => {
    expect(parseFailure(utf8(text))).toEqual({ attempts: 0, error: "" });
  },
);

test("a password is masked even where the length limit cuts its URL", () => {
  const padding = " ".repeat(985);
  expect(failureText(`${padding}db://u:secretsecret@host`)).toBe(`${padding}db://u:***@host`);
});

class QuotaError extends Error {}
const circular = (fields: object): object => Object.assign(fields, { self: fields });

test.each<[string, unknown]>([
  ["QuotaError without a message", new QuotaError()],
  ["TypeError without a message", new TypeError(" ")],
  ['Error {"code":"EPIPE"}', Object.assign(new Error(), { code: "EPIPE", token: "s3cr3t" })],
  ["sending: QuotaError without a message", new Error("sending", { cause: new QuotaError() })],
  ['{"status":503}', Object.assign(new Error(), { message: { status: 503 } })],
  ['first: {"message":"second"}', [new Error("first"), { message: "second" }]],
  ["refused", circular({ message: "refused" })],
  ["too long", { body: "x".repeat(2000), message: "too long" }],
  ['{"password":***}', { password: "s3cr3t" }],
  ["Object without a message", circular({ password: "s3cr3t" })],
  ['{"id":"1","error":"Error: inner"}', { id: 1n, error: new Error("inner") }],
  ['{"code":7}', Object.assign(Object.create(null), { code: 7 })],
  ["undefined was thrown", undefined],
  ['"" was thrown', ""],
  ["Array without a message", []],
  ["Symbol(stop)", Symbol("stop")],
])("a thrown value is stored as %s", (text, thrown) => {
  expect(failureText(thrown)).toBe(text);
});

test("a thrown response is stored with its status", () => {
  expect(failureText(new Response(null, { status: 503 }))).toMatch(/Response .*"status":503/);
});

test("a value that cannot be inspected still gets a reason", () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  expect(failureText(proxy)).toBe("an unreadable value was thrown");
});

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { MemberCalls } from "../../../src/admin/http/member-calls.ts";

/** Member 1, whose calls to the others the test answers. */
async function start() {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const locations = [2, 1, 3].map((id) => ({ server_id: id, is_self: id === 1, admin_url: `${url}/${id}` }));
  const calls = new MemberCalls(() => locations as never, undefined, 200_000);
  async function received<T>(result: Promise<T>) {
    const [request, response] = (await once(server, "request")) as [IncomingMessage, ServerResponse];
    return {
      result,
      request,
      response,
      token: request.headers.authorization?.replace("member 1:", "") ?? "",
    };
  }
  return {
    calls,
    received,
    begin: () => received(calls.query(2, "authors", new URLSearchParams()).catch(String)),
  };
}

test.each([200, 500])(
  "a call that ends with %i revokes its token, and not that of a later call",
  async (status) => {
    const { calls, begin } = await start();
    const [first, second] = [await begin(), await begin()];
    first.response.writeHead(status).end("done");
    expect(await first.result).toContain(status === 200 ? "done" : "status 500");
    expect(calls.confirm(first.token, 2)).toBe(false);
    expect([3, 2, 2].map((receiver) => calls.confirm(second.token, receiver))).toEqual([false, true, false]);
    second.response.end();
    await second.result;
  },
);

test("each call from a member is confirmed anew, by that member", async () => {
  const { calls, received } = await start();
  const token = "a".repeat(36);
  for (const body of ['{"confirmed": true}', '{"confirmed": false}', "not JSON", '{"confirmed": true}']) {
    const { request, response, result } = await received(calls.isFromMember(`member 3:${token}`));
    response.end(body);
    expect([request.url, await result]).toEqual([
      `/3/confirm_call?token=${token}&server_id=1`,
      body.includes("true"),
    ]);
  }
});

test("a long response keeps the characters that span its chunks", async () => {
  const { response, result } = await (await start()).begin();
  const text = "€".repeat(100_000);
  response.end(text);
  expect((await result) === text).toBe(true);
});

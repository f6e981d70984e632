import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import type { AdminTls } from "../../../../src/admin/http/https.ts";
import { MemberCalls } from "../../../../src/admin/http/member-calls.ts";
import type { MemberLocation } from "../../../../src/admin/insights.ts";

const locationOf = (server_id: number, admin_url: string | null): MemberLocation => ({
  server_id,
  admin_url,
  is_self: server_id === 1,
  is_observer: false,
  host: "127.0.0.1",
  client_port: null,
});

/** Member 1, whose calls to the others the test answers. */
async function start() {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const locations = [2, 1, 3].map((id) => locationOf(id, `${url}/${id}`));
  const calls = new MemberCalls(() => locations, undefined, 200_000);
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

const callsTo = (urls: (string | null)[], tls?: Partial<AdminTls>) =>
  new MemberCalls(
    () => urls.map((url, id) => locationOf(id, url)),
    tls && { accept() {}, connect: vi.fn(), close() {}, ...tls },
    200_000,
  );

test("the other members are those with a known AdminServer", () => {
  expect(callsTo(["a", "own", null, "b"]).others()).toEqual([0, 3]);
});

test("the deadline of a call grows with the tick, and is named when it passes", async () => {
  const { begin } = await start();
  const deadline = new AbortController();
  using _timeout = vi.spyOn(AbortSignal, "timeout").mockReturnValue(deadline.signal);
  const { result } = await begin();
  deadline.abort();
  expect(await result).toContain("no answer within 500000 ms");
});

test.each([302, 500])("a response with status %i is closed without waiting for its body", async (status) => {
  const { response, result } = await (await start()).begin();
  response.writeHead(status).write("start");
  await once(response, "close");
  expect(await result).toContain(`status ${status}`);
});

test.each([
  ["[::1]:8443", "::1", 8443],
  ["localhost", "localhost", 443],
])(
  "HTTPS to %s connects to %s at %i, and closes the socket after a failed handshake",
  async (authority, host, port) => {
    const socket = new PassThrough();
    using open = vi.spyOn(Agent.prototype, "createConnection").mockReturnValue(socket);
    const connect = vi.fn().mockRejectedValue(new Error("untrusted"));
    const result = callsTo([`https://${authority}`], { connect }).query(0, "ruok", new URLSearchParams());
    socket.emit("connect");
    await expect(result).rejects.toThrow("untrusted");
    expect([open.mock.lastCall![0], connect.mock.lastCall![1], socket.destroyed]).toMatchObject([
      { host, port },
      host,
      true,
    ]);
  },
);

test.each(["connections", "dump"])("a member identifies itself, to get all of %s", async (command) => {
  const { calls, received } = await start();
  const { token, response, result } = await received(calls.query(2, command, new URLSearchParams()));
  expect(calls.confirm(token, 2)).toBe(true);
  response.end("{}");
  await result;
});

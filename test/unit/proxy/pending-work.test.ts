import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../../src/client/client.ts";
import type { ServerAddress } from "../../../src/client/connect-string.ts";
import type { EnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { ZERO_STAT } from "../../../src/core/tree/system-znodes.ts";
import { ConfirmedMembers } from "../../../src/proxy/confirmed-members.ts";
import { followMembership } from "../../../src/proxy/membership.ts";
import { SessionProxy } from "../../../src/proxy/proxy.ts";
import { nodeRng } from "../../../src/server/node-ports.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import type { LinkHandler } from "../../../src/transport/dialling/socket-link.ts";
import { replacePauses } from "../../support/cli/directories.ts";
import { HeldCalls, nextTurn } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";
import { proxyOptions, serverLink } from "../../support/proxy/proxy-parts.ts";
import { RecordedLog, startInProcessServer } from "../../support/servers/test-server.ts";

afterEach(() => void vi.restoreAllMocks());

const at = (port: number) => ({ host: "127.0.0.1", port });

const ensembleOf = (addresses: ServerAddress[]): EnsembleConfig => ({
  text: "",
  version: undefined,
  stat: { ...ZERO_STAT, dataLength: 0, numChildren: 0 },
  members: addresses.map((clientAddress, id) => ({
    id: `${id}`,
    role: "participant",
    text: "",
    clientAddress,
  })),
});

/** Only the session that follows the membership uses a socket, and only if it has a `serverPort`. */
async function start(serverPort?: number) {
  const timer = new ManualTimer();
  const link = serverLink({ write() {}, close() {}, pause: vi.fn(), resume: vi.fn() });
  const dials: LinkHandler[] = [];
  const listen = vi.fn().mockResolvedValue({ async stop() {} });
  const proxy = new SessionProxy(
    proxyOptions({ servers: [at(serverPort ?? 1)], followsMembership: serverPort !== undefined }),
    {
      timer,
      listen,
      rng: nodeRng,
      log: new RecordedLog(),
      nextTick: queueMicrotask,
      clock: { now: () => ({ elapsedMs: 0, wallMs: 0 }) },
      dial(_options, handler) {
        dials.push(handler);
        return link;
      },
    },
  );
  onTestFinished(() => proxy.stop(0));
  const started = proxy.start();
  await nextTurn();
  dials[0]!.received(Buffer.from("Mode: leader\n"));
  dials[0]!.closed({ kind: "lost", message: "" });
  await started;
  return { proxy, timer, link, dials, handler: listen.mock.calls[0]![0].handler };
}

test("a slow reader of a forwarded word pauses the server, and no earlier timer cuts its reply", async () => {
  const { timer, link, dials, handler } = await start();
  const parts = new HeldCalls();
  const client = { send: vi.fn(), sendPart: parts.call, destroy: vi.fn(), close() {} };
  handler.opened(client);
  handler.command(client, "dump", Buffer.alloc(0));
  const server = dials.at(-1)!;
  server.received(Buffer.from("sessions"));
  await nextTurn();
  expect(link.pause).toHaveBeenCalledOnce();
  expect(link.resume).not.toHaveBeenCalled();
  await parts.resolve(0);
  expect(link.resume).toHaveBeenCalledOnce();
  server.closed({ kind: "lost", message: "" });
  await timer.fire();
  expect(client.destroy).not.toHaveBeenCalled();
  expect(client.send).toHaveBeenCalledOnce();
});

test("a stopped proxy leaves no timer", async () => {
  const { proxy, timer } = await start();
  await timer.fire();
  await proxy.stop(1000);
  expect(timer.count).toBe(0);
});

test.each(["before", "after"])(
  "credentials that arrive %s the stop leave no session of the proxy open",
  async (order) => {
    const { port } = await startInProcessServer({});
    const on = vi.spyOn(Client.prototype, "on");
    const close = vi.spyOn(Client.prototype, "close");
    const { proxy } = await start(port);
    if (order === "before") proxy.useCredentials({});
    await proxy.stop(1000);
    if (order === "after") proxy.useCredentials({});
    const clients = [...new Set(on.mock.contexts as Client[])];
    const wereClosed = clients.map((client) => close.mock.contexts.includes(client));
    await Promise.all(clients.map((client) => client.close()));
    expect(wereClosed).toEqual(order === "before" ? [true, true] : [true]);
  },
);

test("a member that is removed during its confirmation is not used", async () => {
  const { port } = await startInProcessServer({});
  const given = await startFaultProxy({ target: `127.0.0.1:${port}` });
  onTestFinished(() => given.close());
  const changed = vi.fn();
  const members = new ConfirmedMembers([at(given.port)], {}, new RecordedLog(), changed);
  onTestFinished(() => members.close());
  const { close } = Client.prototype;
  await new Promise<void>((resolve) => {
    vi.spyOn(Client.prototype, "close").mockImplementation(async function (this: Client, options) {
      await close.call(this, options);
      // Ending the session is the last step of a confirmation.
      if (options?.session === "keep") return;
      members.list([at(given.port)]);
      resolve();
    });
    members.list([at(given.port), at(port)]);
  });
  await nextTurn();
  expect(changed).toHaveBeenLastCalledWith([at(given.port)]);
});

/** Another address of the same server. */
async function aliasOf(port: number) {
  const relay = createServer({ allowHalfOpen: true }, (socket) =>
    pipeline(socket, connect(at(port)), socket, () => {}),
  );
  onTestFinished(() => void relay.close());
  await once(relay.listen(at(0)), "listening");
  return at((relay.address() as AddressInfo).port);
}

test("confirmations add up and outlast a new list, but not the removal of their member", async () => {
  const { port } = await startInProcessServer({});
  const listed = [await aliasOf(port), await aliasOf(port)];
  const changed = vi.fn();
  const members = new ConfirmedMembers([at(port)], {}, new RecordedLog(), changed);
  onTestFinished(() => members.close());
  const list = (wanted: typeof listed, count: number) =>
    new Promise((resolve) => {
      const reports: unknown[] = [];
      changed.mockImplementation((report) => reports.push(report) === count && resolve(reports));
      members.list(wanted);
    });

  expect(await list(listed, 3)).toEqual([[at(port)], [expect.anything(), at(port)], listed]);
  expect(await list(listed.slice(1), 1)).toEqual([[listed[1]]]);
  expect(await list(listed, 2)).toEqual([[listed[1], at(port)], listed]);
});

test("every change of the members is reported, including a return to an earlier list", async () => {
  const { port } = await startInProcessServer({});
  const configOf = (count: number) => ensembleOf(Array(count).fill(at(port)));
  const config = vi.spyOn(Client.prototype, "config").mockResolvedValue(configOf(1));
  const counts: number[] = [];
  await using client = followMembership([at(port)], {}, new RecordedLog(), ({ length }) =>
    counts.push(length),
  );
  await client.exists("/");
  for (const count of [1, 2, 1, 0, 1]) {
    const { watch } = config.mock.lastCall![0] as { watch(): void };
    config.mockResolvedValue(configOf(count));
    watch();
    await nextTurn();
  }
  expect(counts).toEqual([1, 2, 1, 0, 1]);
});

test("a connection without a greeting ends at its deadline, or at the stop", async () => {
  const { proxy, timer, handler } = await start();
  const [early, late] = [{ destroy: vi.fn(), close() {} }, { close: vi.fn() }];
  handler.opened(early);
  await timer.fire();
  handler.opened(late);
  await proxy.stop(0);
  expect([early.destroy.mock.calls.length, late.close.mock.calls.length]).toEqual([1, 1]);
});

test("the session that follows the members can use them too, and its close ends their confirmation", async () => {
  const { port } = await startInProcessServer({});
  const clientAddress = await aliasOf(port);
  vi.spyOn(Client.prototype, "config").mockResolvedValue(ensembleOf([clientAddress]));
  const [changed, update] = [
    vi.fn(),
    vi.spyOn(Client.prototype, "updateServerList").mockImplementation(() => {}),
  ];
  await using client = followMembership([at(port)], {}, new RecordedLog(), changed);
  await new Promise((resolve) =>
    changed.mockImplementation((members) => members.includes(clientAddress) && resolve(members)),
  );
  expect(update).toHaveBeenLastCalledWith([clientAddress, at(port)]);
  const close = vi.spyOn(ConfirmedMembers.prototype, "close");
  const closed = new Promise((resolve) =>
    client.on("state", (state) => state === "closed" && resolve(state)),
  );
  await Promise.all([client.close(), closed]);
  expect(close).toHaveBeenCalled();
});

test("a stranger that refuses srvr is tried with growing pauses, and reported once", async () => {
  const { port } = await startInProcessServer({});
  const stranger = createServer((socket) =>
    socket.on("error", () => {}).once("data", () => socket.end("srvr is not in the whitelist.\n")),
  );
  onTestFinished(() => void stranger.close());
  await once(stranger.listen(at(0)), "listening");
  const { close } = Client.prototype;
  vi.spyOn(Client.prototype, "close").mockImplementation(async function (this: Client) {
    await close.call(this);
    throw new Error("no handover");
  });
  const [log, pauses] = [new RecordedLog(), [] as number[]];
  const members = new ConfirmedMembers([at(port)], {}, log, () => {});
  await new Promise<void>((resolve) => {
    replacePauses((ms) => pauses.push(ms) === 6 && resolve(members.close()));
    members.list([at((stranger.address() as AddressInfo).port)]);
  });
  expect([pauses, log.messages("warn")]).toEqual([
    [2000, 4000, 8000, 16_000, 32_000, 60_000],
    [expect.stringContaining("no handover")],
  ]);
});

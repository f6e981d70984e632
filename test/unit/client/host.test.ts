import { expect, it, vi } from "vitest";
import { Client } from "../../../src/client/client.ts";
import { Int64 } from "../../../src/client/index.ts";
import { machineOptionsOf } from "../../../src/client/machine-options-of.ts";
import { openClient } from "../../../src/client/open-client.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { HeldCalls, hasSettled } from "../../support/held-calls.ts";

it("a closed client leaves no timer or link, even if it was looking for another server", async () => {
  const ports = new ManualPorts();
  const servers = ["a", "b"].map((host) => ({ host, port: 1 }));
  const options = resolveOptions({ readOnly: "allowed", serverOrder: "asListed" });
  const zk = new Client({ servers, chroot: "" }, options, ports);
  ports.turn();
  ports.accept({ readOnly: true });
  expect(zk.state).toBe("connectedReadOnly");
  ports.tick();
  expect(ports.dialed.map(({ host }) => host)).toEqual(["a", "b"]);
  expect(ports.timers.size).toBe(2);
  const closing = zk.close({ session: "keep" });
  ports.turn();
  await closing;
  expect(ports.timers.size).toBe(0);
  expect(ports.dialed.every(({ isClosed }) => isClosed)).toBe(true);
});

it("a client copies its credentials, so the program may transfer their buffer", () => {
  const ports = new ManualPorts();
  const password = new Uint8Array(16).fill(1);
  const session = { id: new Int64(1, 2), password };
  const auth = new TextEncoder().encode("user:password");
  const options = resolveOptions({ session, auth: [{ scheme: "digest", auth }] });
  const zk = new Client({ servers: [{ host: "a", port: 1 }], chroot: "" }, options, ports);
  zk.addAuth("digest", auth).catch(() => {});
  ports.turn();
  structuredClone([auth, password], { transfer: [auth.buffer, password.buffer] });
  ports.accept();
  ports.turn();
  // Two auth packets, each with all 13 bytes of credentials, after the handshake: 49 bytes and 12 for moves.
  expect(ports.sentBytes).toBe(61 + 2 * (4 + 8 + 4 + 4 + 6 + 4 + auth.length + 13));
  const shown = zk.session!.password;
  structuredClone(shown, { transfer: [shown.buffer as ArrayBuffer] });
  ports.dialed[0]!.handler.closed({ kind: "lost", message: "gone" });
  ports.tick();
  expect(() => ports.accept()).not.toThrow();
});

it("sends the first calls after a single reply from a microtask, and all later ones of that turn together", () => {
  const microtasks: (() => void)[] = [];
  const ports = Object.assign(new ManualPorts(), { microtask: (run: () => void) => microtasks.push(run) });
  const zk = new Client({ servers: [{ host: "a", port: 1 }], chroot: "" }, resolveOptions({}), ports);
  const deleteBytes = 4 + 8 + 4 + "/a".length + 4;
  ports.turn();
  ports.accept();
  void zk.delete("/a");
  ports.turn();
  const reply = Buffer.alloc(20);
  reply.writeInt32BE(16);
  reply.writeInt32BE(1, 4);
  ports.dialed[0]!.handler.received(reply);
  const before = ports.sentBytes;
  for (const path of ["/b", "/c", "/d"]) {
    void zk.delete(path);
    microtasks.shift()?.();
    expect(ports.sentBytes - before).toBe(deleteBytes);
  }
  ports.turn();
  expect(ports.sentBytes - before).toBe(3 * deleteBytes);
});

function dialling(provided: Parameters<typeof resolveOptions>[0], extraPorts = {}) {
  const ports = Object.assign(new ManualPorts(), extraPorts);
  const options = resolveOptions({ serverOrder: "asListed", ...provided });
  const zk = new Client(
    { servers: ["a", "b"].map((host) => ({ host, port: 1 })), chroot: "" },
    options,
    ports,
  );
  ports.turn();
  return { ports, zk, options };
}

it.each([
  [["rw"], true],
  [["r", "w"], true],
  [["ro"], false],
  [["null"], false],
  [[], false],
])("after the answer %j to isro, a client leaves its read-only server: %s", async (pieces, leaves) => {
  const { ports, zk, options } = dialling({ readOnly: "allowed" });
  ports.accept({ readOnly: true });
  expect(await hasSettled(openClient(zk, options))).toBe(true);
  ports.tick();
  const probe = ports.dialed[1]!;
  const before = ports.sentBytes;
  probe.handler.opened();
  expect(ports.sentBytes - before).toBe("isro".length);
  for (const piece of pieces) probe.handler.received(Buffer.from(piece));
  if (!leaves) probe.handler.closed({ kind: "lost", message: "gone" });
  expect([probe.isClosed, ports.dialed[0]!.isClosed]).toEqual([true, leaves]);
});

it("ignores the login of an earlier connection, and closes the login with the client", async () => {
  const steps = new HeldCalls();
  const login = { step: () => steps.call().then(() => ({ kind: "failed", message: "no" })), close: vi.fn() };
  const { ports, zk } = dialling({ sasl: { mechanism: "GSSAPI" } }, { login });
  ports.accept();
  ports.dialed[0]!.handler.closed({ kind: "lost", message: "gone" });
  while (ports.dialed.length < 2) ports.tick();
  ports.accept();
  await steps.resolve(0);
  expect(zk.state).not.toBe("authFailed");
  expect(login.close).not.toHaveBeenCalled();
  await steps.resolve(1);
  expect(zk.state).toBe("authFailed");
  expect(login.close).toHaveBeenCalled();
});

it("a view does not send the credentials again", () => {
  const { ports, zk } = dialling({ auth: [{ scheme: "digest", auth: "ann:pw" }] });
  ports.accept();
  const before = ports.sentBytes;
  zk.namespace("/v");
  ports.turn();
  expect(ports.sentBytes).toBe(before);
});

it("a watch is closed if its client ends together with its reply", async () => {
  const { ports, zk } = dialling({});
  ports.accept();
  const watch = zk.watch("/", { mode: "persistent" });
  ports.turn();
  const reply = Buffer.alloc(24);
  reply.writeInt32BE(20);
  reply.writeInt32BE(1, 4);
  ports.dialed[0]!.handler.received(reply);
  void zk.close({ session: "keep" });
  ports.turn();
  expect((await watch).isClosed).toBe(true);
});

it("a probe that gets no answer is closed when the next one begins", () => {
  const { ports } = dialling({ readOnly: "allowed" });
  ports.accept({ readOnly: true });
  while (ports.dialed.length < 3) ports.tick();
  expect(ports.dialed.map(({ isClosed }) => isClosed)).toEqual([false, true, false]);
});

it.each([true, false])("a resumed session may move unless its ports prevent it: %s", (preventsMoves) => {
  const session = { id: new Int64(1, 0), password: new Uint8Array(16) };
  const { ports, options } = dialling({ session }, { preventsMoves });
  expect(machineOptionsOf({ servers: [], chroot: "" }, options, ports)).toMatchObject({
    session,
    movesSession: !preventsMoves,
  });
});

it("a connect that fails leaves no link or timer", async () => {
  const { ports, zk, options } = dialling({ connectDeadlineMs: 5 });
  const opening = openClient(zk, options);
  ports.tick();
  await hasSettled(opening);
  ports.turn();
  await expect(opening).rejects.toMatchObject({ kind: "timeout" });
  expect([ports.timers.size, ports.dialed[0]!.isClosed]).toEqual([0, true]);
});

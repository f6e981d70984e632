import { expect, it } from "vitest";
import { Client } from "../../../src/client/client.ts";
import { Int64 } from "../../../src/client/index.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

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
  ports.dialed[0]!.handler.closed({ kind: "lost", message: "gone" } as never);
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

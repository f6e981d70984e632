import { createHook } from "node:async_hooks";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { endianness } from "node:os";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { kernelQueues, parseQueues } from "../../../../src/transport/sockets/kernel-queues.ts";
import { peerAddressText } from "../../../../src/transport/sockets/peer-address.ts";

function row(address: string, state: string, queues: string): string {
  const bytes = Buffer.from(address, "hex");
  const words = (endianness() === "LE" ? bytes.swap32() : bytes).toString("hex").toUpperCase();
  return `  12: ${words}:0885 ${words}:C350 ${state} ${queues} 01:00000014 00000000  1000        0 4711 2`;
}

it.each([
  ["an IPv4 peer", "0a010203", "01", "10.1.2.3"],
  ["an IPv4 peer of an IPv6 port", "00000000000000000000ffff0a010203", "01", "10.1.2.3"],
  ["an IPv6 peer", "20010db80000000000000000000000ab", "01", "2001:db8::ab"],
  ["a peer that has yet to take the last replies", "0a010203", "04", "10.1.2.3"],
  ["a peer that has closed its side", "0a010203", "08", "10.1.2.3"],
])("finds the queues of %s", (_, address, state, text) => {
  const queues = parseQueues(row(address, state, "0001F400:00000007"));
  expect([...queues]).toEqual([
    [`2181 ${peerAddressText(text)} 50000`, { unacknowledgedBytes: 128_000, unreadBytes: 7 }],
  ]);
});

it("ignores empty queues, and connections that both sides have closed", () => {
  const rows = [row("0a010203", "01", "00000000:00000007"), row("0a010203", "09", "00000100:00000000")];
  expect(parseQueues(rows.join("\n")).size).toBe(0);
});

describe.runIf(process.platform === "linux")("with the kernel's tables", () => {
  /** Returns the server's ends of connections whose clients do not read. */
  async function accepted(count: number, host: string | null = "127.0.0.1"): Promise<Socket[]> {
    const server = createServer().listen(0, host ?? undefined);
    await once(server, "listening");
    const sockets = [] as Socket[];
    const clients = [] as Socket[];
    onTestFinished(() => {
      for (const socket of [...sockets, ...clients]) socket.destroy();
      server.close();
    });
    while (sockets.length < count) {
      clients.push(connect((server.address() as AddressInfo).port, "127.0.0.1").pause());
      sockets.push((await once(server, "connection"))[0]);
    }
    return sockets;
  }

  const queueOf = (socket: Socket) =>
    kernelQueues(socket.localPort!, socket.remoteAddress!, socket.remotePort!).then(
      (queues) => queues.unacknowledgedBytes,
    );

  it("only the connection whose client is behind has a queue", async () => {
    const sockets = await accepted(2);
    sockets[0]!.write(Buffer.alloc(16 * 2 ** 20));
    expect((await Promise.all(sockets.map(queueOf))).map(Math.sign)).toEqual([1, 0]);
  });

  it.each([
    ["an IPv4 address", "127.0.0.1", "", 1],
    ["all addresses", null, "", 1],
    ["one address of each family", "127.0.0.1", ",::1", 2],
  ])("reads only the tables of a listener at %s", async (_, host, others, tables) => {
    const [socket] = await accepted(1, host);
    socket!.write(Buffer.alloc(16 * 2 ** 20));
    const file = await open("/proc/net/tcp");
    await file.close();
    using reads = vi.spyOn(Object.getPrototypeOf(file) as FileHandle, "readv");
    const { localPort, remoteAddress, remotePort, remoteFamily } = socket!;
    const boundHost = (remoteFamily === "IPv6" ? "::" : "127.0.0.1") + others;
    const queues = await kernelQueues(localPort!, remoteAddress!, remotePort!, boundHost);
    expect(queues.unacknowledgedBytes).toBeGreaterThan(0);
    expect(new Set(reads.mock.contexts).size).toBe(existsSync("/proc/net/tcp6") ? tables : 1);
  });

  it.each([7, 150, 5000])("finds every row of a table that comes in reads of %i bytes", async (readBytes) => {
    const hosts = Array.from({ length: 99 }, (_, at) => at + 1);
    const hex = (host: number) => host.toString(16).padStart(2, "0");
    const table = Buffer.from(
      hosts.map((host) => row(`0a0000${hex(host)}`, "01", `000000${hex(host)}:00000000`)).join("\n"),
    );
    const file = await open("/proc/net/tcp");
    const offsets = new Map<unknown, number>();
    await file.close();
    using _reads = vi
      .spyOn(Object.getPrototypeOf(file) as FileHandle, "readv")
      .mockImplementation(async function (this: FileHandle, buffers) {
        const at = offsets.get(this) ?? 0;
        let bytesRead = 0;
        for (const part of buffers)
          bytesRead += table.copy(part as Buffer, 0, at + bytesRead, at + readBytes);
        offsets.set(this, at + bytesRead);
        return { bytesRead, buffers };
      });
    using parses = vi.spyOn(String.prototype, "matchAll");
    expect(await Promise.all(hosts.map((host) => kernelQueues(2181, `10.0.0.${host}`, 50_000)))).toEqual(
      hosts.map((host) => ({ unacknowledgedBytes: host, unreadBytes: 0 })),
    );
    expect(offsets.size, "opened tables").toBeLessThanOrEqual(2);
    expect(parses).toHaveBeenCalled();
    expect(Math.max(...parses.mock.contexts.map((rows) => String(rows).length))).toBeLessThan(4096);
  });

  it("tables that cannot be read look empty, until the next check", async () => {
    const [socket] = await accepted(1);
    socket!.write(Buffer.alloc(16 * 2 ** 20));
    const file = await open("/proc/net/tcp");
    await file.close();
    using reads = vi
      .spyOn(Object.getPrototypeOf(file) as FileHandle, "readv")
      .mockRejectedValue(new Error("EIO"));
    expect(await queueOf(socket!)).toBe(0);
    reads.mockRestore();
    expect(await queueOf(socket!)).toBeGreaterThan(0);
  });

  it("a long table takes far fewer turns of the event loop than it has pages", async () => {
    const [socket] = await accepted(300);
    const pages = readFileSync("/proc/net/tcp").length / 4096;
    let calls = 0;
    const hook = createHook({ init: (_, type) => void (calls += Number(type === "FSREQPROMISE")) }).enable();
    await queueOf(socket!);
    hook.disable();
    expect(calls).toBeGreaterThan(0);
    expect(calls).toBeLessThan(pages);
  });
});

// What our client and our tools read from a server.
import { Client } from "../../../src/client/client.ts";
import type { ClientLinkHandler } from "../../../src/client/client-ports.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { MisuseError, op, ZooKeeperError } from "../../../src/client/index.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { buffer } from "../../../src/protocol/record.ts";
import type { Stat } from "../../../src/protocol/records/data.ts";
import { parseInstance } from "../../../src/recipes/discovery/service-instance.ts";
import { CoreHarness, encode, OPEN_ACL } from "../../../test/support/core/core-harness.ts";
import { ManualPorts } from "../../../test/support/core/manual-ports.ts";
import { inTwoChunks, joinRecords, splitRecords, type Target, texts } from "../target.ts";
import { MEMBERSHIP } from "./recorded.ts";

const watch = (): void => {};

/** The calls of a session after it has created `/a`. They are few, because a bad reply hides all later ones. */
const SCRIPTS: readonly ((client: Client) => Promise<unknown>[])[] = [
  (client) => [client.get("/a", { watch }), client.set("/a", "y")],
  (client) => [client.children("/", { watch }), client.exists("/b", { watch }), client.delete("/a")],
  (client) => [client.getAcl("/a"), client.setAcl("/a", OPEN_ACL)],
  (client) => [
    client.multi([op.create("/b"), op.set("/b", "y"), op.check("/b", { version: 1 }), op.delete("/b")]),
  ],
  (client) => [client.multi([op.delete("/a"), op.delete("/missing"), op.create("/b")])],
  (client) => [client.multiRead([op.get("/a"), op.children("/"), op.get("/missing")])],
  (client) => [client.addAuth("digest", "bob:pw"), client.whoAmI(), client.ephemerals()],
  (client) => [client.sync(), client.countDescendants("/"), client.config()],
  (client) => [
    client.watch("/", { mode: "persistent-recursive" }),
    client.set("/a", "y"),
    client.checkWatches("/"),
  ],
];

/** Starts the calls of a script. Returns a function that closes the client and returns their outcomes. */
function startScript(number: number, ports: ManualPorts): () => Promise<PromiseSettledResult<unknown>[]> {
  const client = new Client(
    { servers: [{ host: "in-memory", port: 1 }], chroot: "" },
    resolveOptions({}),
    ports,
  );
  const created = client.create("/a", { data: "x", mode: "ephemeral" });
  const outcomes = Promise.allSettled([created, ...SCRIPTS[number % SCRIPTS.length]!(client)]);
  ports.turn();
  ports.dialed[0]!.handler.opened();
  return async () => {
    ports.dialed[0]!.handler.closed({ kind: "lost", message: "the input has ended" });
    const closed = client.close({ session: "keep" });
    ports.turn();
    await closed;
    // A call that retries after the connection loss fails only in the next turn.
    ports.turn();
    return outcomes;
  };
}

function deliver(ports: ManualPorts, frame: Buffer): void {
  const link = ports.dialed[0]!;
  for (const chunk of inTwoChunks(Buffer.from(encode(buffer, frame))))
    if (!link.isClosed) link.handler.received(chunk);
  ports.turn();
}

/** Ports whose link leads to the core of a server. */
class ServedPorts extends ManualPorts {
  readonly connection = new CoreHarness().open();

  override dial(server: { readonly host: string }, handler: ClientLinkHandler) {
    const frames = new FrameReader();
    const write = (bytes: Uint8Array): void => {
      frames.push(Buffer.from(bytes));
      for (let frame = frames.next(); frame !== undefined; frame = frames.next()) this.connection.send(frame);
    };
    return { ...super.dial(server, handler), write };
  }
}

async function recordReplies(number: number): Promise<Buffer> {
  const ports = new ServedPorts();
  const finish = startScript(number, ports);
  for (const frame of ports.connection.frames) deliver(ports, frame);
  await finish();
  return joinRecords([Uint8Array.of(number), ...ports.connection.frames]);
}

/**
 * The handshake, replies and events for a complete client. Each call must settle, with a result or one of our errors.
 */
export async function serverReplies(): Promise<Target> {
  return {
    seeds: await Promise.all(SCRIPTS.map((_, number) => recordReplies(number))),
    rejections: [ZooKeeperError],
    async read(input) {
      const ports = new ManualPorts();
      const finish = startScript(input[0] ?? 0, ports);
      for (const frame of splitRecords(input).slice(1)) deliver(ports, frame);
      const errors = (await finish()).flatMap((each) => (each.status === "rejected" ? [each.reason] : []));
      // One script fails with NONODE on purpose.
      const unexpected = errors.filter((error) => error.code !== "NONODE");
      if (unexpected.length > 0)
        throw errors.find((error) => !(error instanceof ZooKeeperError)) ?? unexpected[0];
    },
  };
}

/** The data of `/zookeeper/config`, as the client reads it. */
export function ensembleConfig(): Target {
  return { seeds: texts(MEMBERSHIP), read: (input) => parseEnsembleConfig(input.toString(), {} as Stat) };
}

/** What another program has registered for service discovery. */
export function serviceRecords(): Target {
  return {
    seeds: texts('{"name":"web","id":"1","address":"a","port":80,"payload":{},"serviceType":"STATIC"}'),
    rejections: [MisuseError],
    read: (input) => parseInstance(input.toString()),
  };
}

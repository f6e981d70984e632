import { once } from "node:events";
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from "node:net";
import { connect } from "../../../src/client/index.ts";
import type { DrillServer } from "../site/drill-server.ts";

const REPLY_BYTES = 500_000;
const REPLIES = 60;

/**
 * Connects a client that requests far more than the socket buffers hold and then stops reading, like a paused JVM.
 * Returns the function that disconnects it.
 */
export async function startSlowReader(server: DrillServer): Promise<() => void> {
  const upstreams: Socket[] = [];
  const proxy = createServer((client) => {
    const upstream = connectSocket(server.ports.client, server.host);
    upstreams.push(upstream);
    for (const socket of [client, upstream]) socket.on("error", () => {});
    client.pipe(upstream).pipe(client);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const client = await connect(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, {
    sessionTimeoutMs: 600_000,
    failover: "reconnect",
  });
  const { path } = await client.create("/large-", {
    data: Buffer.alloc(REPLY_BYTES),
    mode: "ephemeral-sequential",
  });
  proxy.close();
  for (const upstream of upstreams) upstream.unpipe().pause();
  for (let reply = 0; reply < REPLIES; reply++) client.get(path).catch(() => {});
  return () => {
    for (const upstream of upstreams) upstream.destroy();
    void client.close({ session: "keep" });
  };
}

import type { NetLinkHandler } from "../../../base/ports.ts";
import { createNodeNetwork } from "../../../transport/server-links/node-network.ts";

const IGNORED: NetLinkHandler = { received() {}, closed() {} };

/** Whether nobody listens on this port of 127.0.0.1. */
export async function isFree(port: number): Promise<boolean> {
  try {
    await (await createNodeNetwork().listen({ host: "127.0.0.1", port }, () => IGNORED)).close();
    return true;
  } catch {
    return false;
  }
}

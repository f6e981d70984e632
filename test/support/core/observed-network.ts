import type { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import type { NetLink, NetLinkHandler, Network } from "../../../src/base/ports.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";

type Serve = (link: NetLink) => NetLinkHandler;

/** A {@link MemoryNetwork} with a latency of 1 ms, which records what is open, and can fail to resolve or to bind. */
export function observedNetwork(clock: VirtualClock) {
  const memory = new MemoryNetwork({
    after: (ms, callback) => clock.after(ms, callback),
    soon: (callback) => void clock.after(1, callback),
  });
  const unresolved = new Set<string>();
  const unbindable = new Set<string>();
  const listening = new Set<string>();
  const dials: string[] = [];
  /** Both ends of every open link. */
  const links = new Set<NetLink>();
  const observed =
    (serve: Serve): Serve =>
    (link) => {
      links.add(link);
      const handler = serve(link);
      return {
        received: (bytes) => handler.received(bytes),
        closed(reason) {
          links.delete(link);
          handler.closed(reason);
        },
      };
    };
  const at = (host: string): Network => ({
    async listen(bound, accepted) {
      const where = `${bound.host ?? host}:${bound.port}`;
      if (unbindable.has(where)) throw new Error(`${where} cannot be bound`);
      const { port, close } = await memory.at(host).listen(bound, observed(accepted));
      listening.add(where);
      return { port, close: () => close().then(() => void listening.delete(where)) };
    },
    dial(options, opened, failed) {
      const { to } = options;
      dials.push(`${to.host}:${to.port}`);
      if (unresolved.has(to.host)) return clock.after(1, () => failed(`${to.host} cannot be resolved`));
      return memory.at(host).dial(options, observed(opened), failed);
    },
  });
  return { memory, unresolved, unbindable, listening, dials, links, at };
}

// What can stand between simulated clients and servers. Each has a number, which clients list like a server id.
import { Buffer } from "node:buffer";
import type { Log } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { ClientLinkHandler } from "../../src/client/client-ports.ts";
import { type ProxyOptions, SessionProxy } from "../../src/proxy/proxy.ts";
import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { checkMoveInvariants } from "../observe/move-invariants.ts";
import { dialOn, listenOn } from "../virtual/virtual-client-port.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf } from "../world.ts";

export const BALANCER = 8;
export const PROXY = 9;

const SILENT: Log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };
const NO_BACK_PRESSURE = { outputBytes: 0, isPaused: false, whenDrained() {}, pause() {}, resume() {} };

const addressOf = (sid: number) => ({ host: hostOf(sid), port: CLIENT_PORT });

function machineOf({ clock, network }: ScriptedCluster, sid: number) {
  const process = new VirtualProcess(clock, new VirtualClocks(clock, { rate: 1 }));
  return { process, network: network.attach(hostOf(sid), process) };
}

/** Starts the production proxy for these servers. */
export async function startVirtualProxy(
  cluster: ScriptedCluster,
  sids: readonly number[],
  options: Partial<ProxyOptions> = {},
): Promise<SessionProxy> {
  checkMoveInvariants();
  const { process, network } = machineOf(cluster, PROXY);
  const dial = dialOn(network);
  const proxy = new SessionProxy(
    {
      servers: sids.map(addressOf),
      listen: addressOf(PROXY),
      credentials: {},
      followsMembership: false,
      lendsSasl: false,
      hidesClientAddresses: true,
      connectionsMax: 1000,
      frameBytesMax: 2 ** 24,
      ...options,
    },
    {
      clock: process,
      timer: process,
      rng: createPrng(PROXY),
      log: SILENT,
      listen: listenOn(network),
      nextTick: (callback) => process.soon(callback),
      dial: (server, handler) => Object.assign(dial(server, handler as ClientLinkHandler), NO_BACK_PRESSURE),
    },
  );
  void proxy.start();
  await cluster.clock.advance(500);
  return proxy;
}

/** Starts a round-robin TCP load balancer without health checks. It rotates for each machine, so that luck favours none. */
export async function startVirtualBalancer(cluster: ScriptedCluster, sids: readonly number[]): Promise<void> {
  const { network } = machineOf(cluster, BALANCER);
  const turns = new Map<string, number>();
  await network.listen(addressOf(BALANCER), (client) => {
    const machine = client.remote.split(":")[0]!;
    const turn = turns.get(machine) ?? turns.size;
    turns.set(machine, turn + 1);
    let early: Buffer[] | undefined = [];
    const server = dialOn(network)(addressOf(sids[turn % sids.length]!), {
      opened() {
        for (const bytes of early!) server.write(bytes);
        early = undefined;
      },
      received: (bytes) => client.write(Buffer.from(bytes)),
      closed: () => client.close(),
    });
    return {
      received: (bytes) => (early === undefined ? server.write(bytes) : void early.push(Buffer.from(bytes))),
      closed: () => server.close(),
    };
  });
}

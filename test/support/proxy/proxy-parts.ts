import type { ProxyOptions, ProxyPorts } from "../../../src/proxy/proxy.ts";
import type { SlowClientHost } from "../../../src/proxy/slow-client.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { ManualPorts } from "../core/manual-ports.ts";
import { type Overrides, override } from "../override.ts";
import { newPorts } from "../servers/server-parts.ts";
import { newConnection } from "../transport/transport-parts.ts";

/** A link to a server that has no socket yet. */
export function serverLink(overrides: Overrides<SocketLink> = {}): SocketLink {
  return override(new SocketLink({ opened() {}, received() {}, closed() {} }), overrides);
}

/** The time and the dials are those of `manual`. No port is bound. */
export function proxyPorts(manual = new ManualPorts(), overrides: Overrides<ProxyPorts> = {}): ProxyPorts {
  const { clock, timer, rng, log } = manual;
  const ports: ProxyPorts = {
    clock,
    timer,
    rng,
    log,
    listen: newPorts().listen,
    nextTick: timer.soon,
    dial: (target, handler) => serverLink(manual.dial(target, handler)),
  };
  return override(ports, overrides);
}

export function proxyOptions(options: Partial<ProxyOptions> = {}): ProxyOptions {
  return {
    servers: [{ host: "127.0.0.1", port: 1 }],
    listen: { host: "127.0.0.1", port: 0 },
    credentials: {},
    followsMembership: false,
    lendsSasl: false,
    hidesClientAddresses: true,
    connectionsMax: 10,
    frameBytesMax: 1000,
    ...options,
  };
}

export function slowClientHost(overrides: Overrides<SlowClientHost>): SlowClientHost {
  const host: SlowClientHost = {
    client: newConnection(),
    kernelQueues: async () => ({ unacknowledgedBytes: 0, unreadBytes: 0 }),
    nowMs: () => 0,
    server: () => undefined,
    hasPendingRequests: () => false,
    isMemoryShort: () => false,
    ping() {},
    expire() {},
  };
  return override(host, overrides);
}

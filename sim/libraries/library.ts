/** When a client library sends, pings and gives up. */
export interface Library {
  readonly name: string;
  /** Whether its requests follow the handshake without waiting for the response. */
  readonly sendsEarly: boolean;
  /** It pings after a third of the timeout without a request, or without any bytes in either direction. */
  readonly pingsAfter: "noRequest" | "noTraffic";
  /** Whether it reads nothing while the kernel has not taken its requests. */
  readonly blocksOnWrite: boolean;
  /** Whether it pings while requests are outstanding. */
  readonly pingsWhileWaiting: boolean;
  /** `silence` is two thirds of the timeout without a whole frame. `lostPing` is a due ping while one is outstanding. */
  readonly givesUpAfter: "silence" | "lostPing";
  /** If not, it tells all watchers when it loses a connection. */
  readonly restoresWatches: boolean;
  /** How long it waits for the response to its handshake. */
  handshakeMs(timeoutMs: number, servers: number): number;
}

/** Apache's `ClientCnxn` with `ClientCnxnSocketNetty`, which TLS requires. */
export const JAVA: Library = {
  name: "java",
  sendsEarly: true,
  pingsAfter: "noRequest",
  blocksOnWrite: false,
  pingsWhileWaiting: true,
  givesUpAfter: "silence",
  restoresWatches: true,
  handshakeMs: (timeoutMs, servers) => timeoutMs / servers,
};

/** `zookeeper_interest` in Apache's zookeeper.c. */
export const C: Library = {
  name: "c",
  sendsEarly: false,
  pingsAfter: "noRequest",
  blocksOnWrite: false,
  pingsWhileWaiting: false,
  givesUpAfter: "silence",
  restoresWatches: true,
  handshakeMs: (timeoutMs) => (timeoutMs * 2) / 3,
};

/** `ConnectionHandler` of kazoo 2.11. */
export const KAZOO: Library = {
  name: "kazoo",
  sendsEarly: false,
  pingsAfter: "noRequest",
  blocksOnWrite: false,
  pingsWhileWaiting: true,
  givesUpAfter: "lostPing",
  restoresWatches: false,
  handshakeMs: (timeoutMs, servers) => timeoutMs / servers,
};

/** kazoo 2.8, which Debian 12 ships. */
export const OLD_KAZOO: Library = { ...KAZOO, name: "old-kazoo", pingsAfter: "noTraffic" };

/** kazoo 2.11 with its blocking writes. On a slow link they time out with any server, so {@link KAZOO} omits them. */
export const BLOCKING_KAZOO: Library = { ...KAZOO, name: "blocking-kazoo", blocksOnWrite: true };

/** When a client library sends, pings and gives up. All of them ping after a third of the timeout without a request. */
export interface Library {
  readonly name: string;
  /** Whether its requests follow the handshake without waiting for the response. */
  readonly sendsEarly: boolean;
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
  pingsWhileWaiting: true,
  givesUpAfter: "silence",
  restoresWatches: true,
  handshakeMs: (timeoutMs, servers) => timeoutMs / servers,
};

/** `zookeeper_interest` in Apache's zookeeper.c. */
export const C: Library = {
  name: "c",
  sendsEarly: false,
  pingsWhileWaiting: false,
  givesUpAfter: "silence",
  restoresWatches: true,
  handshakeMs: (timeoutMs) => (timeoutMs * 2) / 3,
};

/** `ConnectionHandler` of kazoo 2.11. */
export const KAZOO: Library = {
  name: "kazoo",
  sendsEarly: false,
  pingsWhileWaiting: true,
  givesUpAfter: "lostPing",
  restoresWatches: false,
  handshakeMs: (timeoutMs, servers) => timeoutMs / servers,
};

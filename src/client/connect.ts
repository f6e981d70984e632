import { string } from "../base/arguments/index.ts";
import type { Clock, Instant, Rng, Timer } from "../base/ports.ts";
import { nextTick, TIMEOUT_MS_MAX } from "../base/real-time.ts";
import { AddressOrder } from "../transport/dialling/address-order.ts";
import type { TlsConnectionOptions } from "../transport/dialling/dial-options.ts";
import { dial } from "../transport/dialling/dialer.ts";
import { lookupSrv } from "../transport/dialling/srv-lookup.ts";
import { Client } from "./client.ts";
import type { ClientPorts } from "./client-ports.ts";
import { chrootWarning, parseConnectTarget } from "./connect-string.ts";
import { followEnsemble } from "./ensemble-follower.ts";
import { KerberosLogin } from "./kerberos-login.ts";
import { openClient } from "./open-client.ts";
import {
  type ClientLog,
  type ConnectOptions,
  type ResolvedOptions,
  resolveOptions,
  type TlsOptions,
} from "./options.ts";
import { SrvFollower } from "./srv-follower.ts";

const RESOLVED = Promise.resolve();
const SILENT: ClientLog = { debug() {}, info() {}, warn() {} };

/** The clock and timer for a client's deadlines. @internal */
export interface ClientTime {
  readonly clock: Clock;
  readonly timer: Timer;
}

/** The clock is read several times for each call, and only the monotonic time is needed there. */
class LazyInstant implements Instant {
  readonly elapsedMs = performance.now();

  get wallMs(): number {
    return Date.now();
  }
}

/** Uses the global timers, so that a test with fake timers controls the client's deadlines. */
const PROGRAM_TIME: ClientTime = {
  clock: { now: () => new LazyInstant() },
  timer: {
    after(delayMs, callback) {
      const timeout = setTimeout(callback, Math.min(delayMs, TIMEOUT_MS_MAX));
      return () => clearTimeout(timeout);
    },
    // This runs after pending promise callbacks and before the next I/O, so their requests share one write.
    soon: (callback) => nextTick(callback),
  },
};

/** Loading node:crypto takes 5 ms, and many shell commands never need it. */
const crypto = (): typeof import("node:crypto") => process.getBuiltinModule("node:crypto");

const rng: Rng = {
  uint32: () => crypto().randomFillSync(new Uint32Array(1))[0]!,
  below: (bound) => Math.floor((rng.uint32() / 0x1_0000_0000) * bound),
  bytes: (length) => crypto().randomFillSync(new Uint8Array(length)),
};

function nodePorts(
  { tls, sasl, serverOrder, log = SILENT }: ResolvedOptions,
  { clock, timer }: ClientTime,
): ClientPorts {
  const tlsOptions = tls === undefined ? undefined : dialOptions(tls);
  const newLogin = sasl?.mechanism === "GSSAPI" ? () => new KerberosLogin(sasl) : undefined;
  const order = new AddressOrder(serverOrder === "asListed" ? undefined : rng.uint32);
  return {
    clock,
    timer,
    microtask: (callback) => void RESOLVED.then(callback),
    rng,
    log,
    dial({ host, port, addressIndex = 0 }, handler) {
      const lookup = order.lookupFrom(addressIndex, (servers) => handler.resolved?.(servers));
      return dial({ host, port, tls: tlsOptions, lookup }, handler);
    },
    login: newLogin?.(),
    newLogin,
    md5: (bytes) => crypto().createHash("md5").update(bytes).digest(),
  };
}

export function dialOptions(tls: TlsOptions): TlsConnectionOptions {
  return Object.fromEntries(Object.entries(tls).filter(([, value]) => value !== undefined));
}

/**
 * Connects to an ensemble and resolves once the session is established.
 *
 * @example
 * ```ts
 * await using zk = await connect("zk1:2181,zk2:2181,zk3:2181/app");
 * ```
 * @param servers `host[:port][,host[:port]…][/chroot]`, with port 2181 by default and IPv6 in brackets, or
 *   `dns-srv://name[/chroot]`
 * @throws MisuseError for an invalid connect string or option
 * @throws ConnectionError with the reason for each server, if none could be reached within `connectDeadlineMs`
 * @throws AuthFailedError if a server rejects the credentials
 * @throws SessionExpiredError if `session` has expired and `afterExpiry` is "end"
 * @throws AbortedError if the call is aborted
 */
export async function connect(servers: string, options?: ConnectOptions): Promise<Client> {
  return await connectBy(PROGRAM_TIME, servers, options);
}

/** Like {@link connect}, with a given clock and timer. @internal */
export async function connectBy(
  time: ClientTime,
  servers: string,
  options?: ConnectOptions,
): Promise<Client> {
  const resolved = resolveOptions(options, "connect");
  const { client, srv } = open(time, servers, resolved, "connect");
  return await openClient(client, resolved, () => srv?.failure);
}

/**
 * Like {@link connect}, but returns immediately. Calls wait for the first connection, and the client keeps trying until
 * `close`.
 * @throws MisuseError for an invalid connect string or option
 */
export function connectLazily(servers: string, options?: ConnectOptions): Client {
  return open(PROGRAM_TIME, servers, resolveOptions(options, "connectLazily"), "connectLazily").client;
}

function open(
  time: ClientTime,
  servers: string,
  resolved: ResolvedOptions,
  call: string,
): { client: Client; srv?: SrvFollower } {
  string.check(servers, call, "servers");
  const where = parseConnectTarget(servers);
  const warning = chrootWarning(where.chroot);
  if (warning !== undefined) resolved.log?.warn({}, warning);
  const emitWarning = resolved.log ? undefined : (message: string) => process.emitWarning(message);
  const client = new Client(where, resolved, { ...nodePorts(resolved, time), emitWarning });
  const log = resolved.log ?? SILENT;
  if (resolved.serverList === "followsEnsemble") followEnsemble(client, log, resolved.tls !== undefined);
  if (where.srvName === undefined) return { client };
  const { srvRefreshMs: refreshMs, afterExpiry } = resolved;
  const finalStates = ["closed", "authFailed", ...(afterExpiry === "end" ? ["expired"] : [])];
  const options = { name: where.srvName, refreshMs, timer: time.timer, log, lookup: lookupSrv };
  return { client, srv: new SrvFollower(client, options, () => finalStates.includes(client.state)) };
}

import { isDeepStrictEqual } from "node:util";
import { isLoopback } from "../../base/hosts.ts";
import type { Log } from "../../base/ports.ts";
import { nextTick } from "../../base/real-time.ts";
import { dialOptions } from "../../client/connect.ts";
import {
  formatAddress,
  parseConnectString,
  parseServerList,
  type ServerAddress,
} from "../../client/connect-string.ts";
import { AbortedError } from "../../client/errors.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { type ProxyCredentials, SessionProxy } from "../../proxy/proxy.ts";
import { ProcessLog } from "../../server/logging/process-log.ts";
import { machineMemoryBytes } from "../../server/memory/machine-memory.ts";
import { nodeClock, nodeRng, nodeTimer } from "../../server/node-ports.ts";
import { fileDescriptors } from "../../storage/node-disk.ts";
import { listenForClients } from "../../transport/client-port/client-listener.ts";
import { dial } from "../../transport/dialling/dialer.ts";
import { cannotListen } from "../../transport/sockets/listen.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, requireUsableTls, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import { refuseInheritedAdministrator } from "../frame/lent-credentials.ts";
import type { ProxyFlags } from "../frame/proxy-flags.ts";
import type { Variables } from "../installation/script-environment.ts";
import { serverStopSignals } from "../process/end-on-signal.ts";
import { LogOutput, standardStream } from "../process/log-output.ts";
import { SystemdNotifier } from "../process/systemd-notifier.ts";
import { tuneV8ForSize } from "../process/v8-flags.ts";

/** How often the settings and passwords are read again. The files of TLS are read for each connection. */
const RELOAD_MS = 30_000;
/** The open files that sessions cannot have. */
const FILES_RESERVED = 256;
/** A session has a socket on each side, and during a move one that is still closing. */
const FILES_PER_SESSION = 3;

/** A proxy that {@link startProxy} has started. */
export interface RunningProxy {
  readonly proxy: SessionProxy;
  /** The address for clients. */
  readonly address: string;
  /** Reads the settings and passwords again. Files that cannot be used change nothing. */
  reload(): Promise<void>;
  stop(): Promise<void>;
}

/** `menagerie proxy`: serves clients until a signal arrives. Resolves with the exit code. */
export async function proxy({ flags, variables, output }: Invocation<ProxyFlags>): Promise<number> {
  const { ownsProcess } = output;
  if (ownsProcess) tuneV8ForSize();
  // A slow reader of the log must not delay the clients.
  const stream = ownsProcess ? new LogOutput(standardStream(1)) : undefined;
  const write = (line: string): void => (stream === undefined ? output.out(line) : stream.write(line));
  const processLog = new ProcessLog({ level: "info", format: flags.logFormat, serverId: null, write });
  const { log } = processLog;
  const signalled = new Promise<string>((resolve) => {
    for (const signal of serverStopSignals(process.env)) process.once(signal, resolve);
  });
  const stopping = new AbortController();
  void signalled.then(() => stopping.abort());
  let running: RunningProxy | undefined;
  let notifier: SystemdNotifier | undefined;
  // The units that start after the proxy must not wait for an ensemble that is down.
  const reportStart = (): void => {
    if (notifier !== undefined) return;
    notifier = new SystemdNotifier(variables, log, () => running?.proxy.status().isReady === true);
    notifier.start();
  };
  try {
    running = await startProxy(flags, variables, log, stopping.signal, reportStart);
    reportStart();
    log.info({ signal: await signalled }, "the proxy is shutting down");
    await running.stop();
    return CliExit.ok;
  } catch (error) {
    if (error instanceof AbortedError) return CliExit.ok;
    throw error;
  } finally {
    processLog.flush();
    stream?.flush();
  }
}

/** Most of the memory is left for incomplete frames and garbage, which these limits do not count. */
function memoryLimitsOf(
  memoryBytes: number,
  frameBytesMax: number,
): Record<"backlogBytesMax" | "requestBytesMax", number> {
  return {
    backlogBytesMax: Math.max(Math.floor(memoryBytes / 8), 2 * frameBytesMax),
    requestBytesMax: Math.min(memoryBytes / 32, 128 * 2 ** 20),
  };
}

/**
 * @param signal ends the wait for a server, which credentials from variables need
 * @param onWaiting is called if no server answers soon
 * @throws CliError if a flag is invalid, or a file or a port cannot be used
 */
export async function startProxy(
  flags: ProxyFlags,
  variables: Variables,
  log: Log,
  signal?: AbortSignal,
  onWaiting?: () => void,
): Promise<RunningProxy> {
  const servers = serversOf(serverOf(flags, variables), "--server");
  const preferred = flags.prefer === undefined ? [] : serversOf(flags.prefer, "--prefer", servers);
  const listen = addressOf(flags.listen, "--listen");
  const http = flags.http === undefined ? undefined : addressOf(flags.http, "--http");
  if (
    [...servers, ...preferred].some(
      ({ host, port }) => port === listen.port && isLoopback(host) && isLoopback(listen.host),
    )
  )
    throw unusable(`--server names the proxy's own address ${flags.listen}: give the ensemble's addresses`);
  let credentials = await credentialsOf(flags, variables, log);
  const proxy = new SessionProxy(
    {
      servers,
      preferred,
      listen,
      credentials,
      followsMembership: flags.fixedServers !== true,
      lendsSasl: flags.saslMovesOnly !== true,
      hidesClientAddresses: flags.showClientAddresses !== true,
      connectionsMax: connectionsMaxOf(flags),
      frameBytesMax: flags.maxFrameBytes,
      ...memoryLimitsOf(machineMemoryBytes(), flags.maxFrameBytes),
    },
    { clock: nodeClock, timer: nodeTimer, rng: nodeRng, log, listen: listenForClients, dial, nextTick },
  );
  const httpPort =
    http &&
    (await (
      await import("../../proxy/http-port.ts")
    )
      .openHttpPort(proxy, http, log, fileDescriptors)
      .catch((error) => portFailure(http, "--http", error)));
  try {
    await refuseInheritedAdministrator({
      servers: serverOf(flags, variables),
      flags,
      variables,
      lentOptions,
      ownSasl: flags.saslMovesOnly === true ? credentials.sasl : undefined,
      advice:
        "Give the proxy its application's login, such as a certificate from `menagerie certs client NAME`",
      warn(text) {
        log.warn({}, text);
        onWaiting?.();
      },
      signal,
    });
    await proxy.start().catch((error) => portFailure(listen, "--listen", error));
  } catch (error) {
    await httpPort?.close();
    throw error;
  }
  const address = formatAddress({ host: listen.host, port: proxy.port });
  if (!isLoopback(listen.host)) {
    const risk = "they get its address, its certificate and its login, and their traffic is not encrypted";
    log.warn({}, `other machines can reach the proxy: ${risk}`);
  }
  const fields = { http: http && httpPort && formatAddress({ host: http.host, port: httpPort.port }) };
  log.info(fields, `the proxy listens on ${address}`);
  const reload = async (): Promise<void> => {
    try {
      const read = await credentialsOf(flags, variables, log, credentials);
      if (read === credentials) return;
      credentials = read;
      proxy.useCredentials(read);
      log.info({}, "new connections to the servers use the changed certificates or passwords");
    } catch (error) {
      log.warn({}, `the earlier certificates and passwords stay in use: ${(error as Error).message}`);
    }
  };
  const reloading = setInterval(reload, RELOAD_MS);
  const stop = async (): Promise<void> => {
    clearInterval(reloading);
    await proxy.stop(flags.stopTimeout * 1000);
    await httpPort?.close();
  };
  return { proxy, address, reload, stop };
}

function lentOptions(flags: ProxyFlags, variables: Variables): ConnectOptions {
  const { tls, sasl, auth } = connectOptionsOf(flags, variables);
  return { tls, auth, sasl: flags.saslMovesOnly === true ? undefined : sasl };
}

function unusable(message: string): CliError {
  return new CliError(message, CliExit.badConfiguration);
}

/** A port may become free, and an address or name available, so a supervisor must restart the proxy. */
function portFailure({ host, port }: ServerAddress, flag: string, error: NodeJS.ErrnoException): never {
  const exitCode = error.code === "EACCES" ? CliExit.badConfiguration : CliExit.failed;
  throw new CliError(`${cannotListen(host, port, error)}. Choose another ${flag}`, exitCode);
}

function serversOf(text: string, flag: string, listed?: readonly ServerAddress[]): readonly ServerAddress[] {
  try {
    const { chroot } = parseConnectString(text);
    if (chroot === "") return parseServerList(text, listed);
    throw new Error(`the chroot ${chroot} belongs in the application's connect string`);
  } catch (error) {
    throw unusable(`${flag} cannot be used: ${(error as Error).message}`);
  }
}

/** Parses `PORT` or `HOST:PORT`. A missing host never means all addresses. */
function addressOf(text: string, flag: string): ServerAddress {
  const [, ipv6, name, digits] = /^(?:(?:\[([^\]]+)\]|([^\s:[\]]+)):)?(\d{1,5})$/.exec(text) ?? [];
  if (Number(digits) <= 65_535) return { host: ipv6 ?? name ?? "localhost", port: Number(digits) };
  throw unusable(`${flag} must be a port or an address such as 127.0.0.1:2181, not "${text}"`);
}

/** Clients must not take the last descriptors, or no session could move. */
function connectionsMaxOf({ maxConnections }: ProxyFlags): number {
  const filesMax = fileDescriptors()?.max ?? -1;
  if (filesMax < 0) return maxConnections;
  const files = Math.max(filesMax - FILES_RESERVED, filesMax / 2);
  return Math.min(maxConnections, Math.floor(files / FILES_PER_SESSION));
}

function settingNames(tls: ProxyCredentials["tls"]): string[] | undefined {
  return tls && Object.entries(tls).flatMap(([name, value]) => (value === undefined ? [] : name));
}

/** Reads and checks the credentials. Returns `known` if they equal it. @throws CliError */
async function credentialsOf(
  flags: ProxyFlags,
  variables: Variables,
  log: Log,
  known?: ProxyCredentials,
): Promise<ProxyCredentials> {
  const { tls, sasl, auth } = connectOptionsOf(flags, variables);
  await requireUsableTls({ tls });
  if (flags.saslMovesOnly === true && sasl === undefined)
    throw unusable("--sasl-moves-only needs a SASL login: name a JAAS file in --client-configuration");
  // Each connection loads the current values, but that can neither remove a setting nor turn TLS on or off.
  if (known !== undefined && isDeepStrictEqual(settingNames(tls), settingNames(known.tls))) {
    const renewed = { tls: known.tls, sasl, auth };
    return isDeepStrictEqual(renewed, known) ? known : renewed;
  }
  const read = { tls, sasl, auth };
  if (tls === undefined) return read;
  const { clientTlsOf } = await import("../../transport/dialling/dialer-tls.ts");
  await clientTlsOf(dialOptions(tls, (message) => log.warn({}, message))).catch(({ message }: Error) => {
    throw unusable(`the TLS options cannot be used: ${message}`);
  });
  return read;
}

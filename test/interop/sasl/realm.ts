import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import {
  type Client,
  type ConnectOptions,
  connect,
  type KerberosOptions,
} from "../../../src/client/index.ts";
import { GrowingText } from "../../support/growing-text.ts";
import {
  type ServerKind,
  type ServerProcess,
  type ServerProcessOptions,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import type { Kdc } from "../support/kdc.ts";
import { peers, REPOSITORY } from "../support/peers.ts";

export const SERVICE = "zookeeper/localhost";
export const JAVA = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"] as const;

/** Makes this process and its children use the KDC. `vi.unstubAllEnvs` undoes it. */
export function enterRealm(kdc: Kdc): void {
  for (const [name, value] of Object.entries(kdc.env)) vi.stubEnv(name, value);
}

/** The system properties of a server or client with this JAAS text. */
export function loginProperties(kdc: Kdc, jaas: string): Record<string, string> {
  return {
    "java.security.auth.login.config": kdc.write(jaas),
    "java.security.krb5.conf": kdc.configFile,
    // Apache 3.9 does not allow DIGEST-MD5 otherwise.
    "zookeeper.fips-mode": "false",
  };
}

/** The same properties as client flags. The client is given the server's principal, so it needs no DNS. */
export function loginFlags(kdc: Kdc, jaas: string): string[] {
  const properties = { ...loginProperties(kdc, jaas), "zookeeper.server.principal": SERVICE };
  return Object.entries(properties).map(([name, value]) => `-D${name}=${value}`);
}

/** The options of a server that requires a SASL login. */
export function saslServer(
  kdc: Kdc,
  config: ServerProcessOptions["config"] = {},
  jaas = kdc.jaasSection("Server", SERVICE),
): ServerProcessOptions {
  return {
    systemProperties: loginProperties(kdc, jaas),
    readyTimeoutMs: 90_000,
    config: {
      clientPortAddress: "127.0.0.1",
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: true,
      jaasLoginRenew: 3_600_000,
      ...config,
    },
  };
}

/** Starts a server that is stopped after the test. Only its process gets `env`. */
export async function serve(
  kind: ServerKind,
  options: ServerProcessOptions,
  env: Record<string, string> = {},
): Promise<ServerProcess> {
  const before = { ...process.env };
  for (const name in env) vi.stubEnv(name, env[name]);
  try {
    const server = await startServerProcess(kind, options);
    onTestFinished(() => server.dispose());
    return server;
  } finally {
    for (const name in env) vi.stubEnv(name, before[name]);
  }
}

/** Connects our client by Kerberos, and closes it after the test. */
export async function logIn(
  { address }: Pick<ServerProcess, "address">,
  login: Partial<KerberosOptions>,
  options: ConnectOptions = {},
): Promise<Client> {
  const sasl = { mechanism: "GSSAPI", serverPrincipal: SERVICE, ...login } as const;
  const client = await connect(address, { sasl, connectDeadlineMs: 60_000, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** The name under which the server knows the client. */
export async function saslName(client: Client): Promise<string | undefined> {
  return (await client.whoAmI()).find(({ scheme }) => scheme === "sasl")?.user;
}

/** Waits until the server has logged `count` lines that match. */
export async function expectLogged(server: ServerProcess, pattern: RegExp, count = 1): Promise<void> {
  const matches = (): number =>
    server
      .log()
      .split("\n")
      .filter((line) => pattern.test(line)).length;
  await until("the line is logged", () => matches() >= count, 20_000).catch(() => {
    throw new Error(`fewer than ${count} lines match ${pattern}:\n${server.log().slice(-3000)}`);
  });
}

function apacheShell(flags: readonly string[]): string[] {
  return [...JAVA, ...flags, "-cp", peers().zkCliClassPath, "org.apache.zookeeper.ZooKeeperMain"];
}

/**
 * Waits until Apache's zkCli reports a failed login. It gets no command, because it would exit after that without
 * waiting for the thread that prints the event.
 */
export async function expectApacheShellRejected(
  server: ServerProcess,
  flags: readonly string[],
): Promise<void> {
  const [program, ...args] = apacheShell(flags);
  const shell = spawn(program!, [...args, "-server", server.address], { stdio: ["pipe", "pipe", "ignore"] });
  const output = new GrowingText();
  shell.stdout.setEncoding("utf8").on("data", output.add);
  try {
    await output.sees("state:AuthFailed", 90_000);
  } finally {
    shell.kill("SIGKILL");
  }
}

/** Runs `whoami` in our zkCli or in Apache's, and returns all that it printed. */
export function shellWhoAmI(
  whose: "ours" | "apache",
  server: ServerProcess,
  flags: readonly string[],
): Promise<string> {
  const [program, ...args] =
    whose === "ours" ? [process.execPath, join(REPOSITORY, "dist/bin/zk-cli.cjs")] : apacheShell(flags);
  const options = { env: { ...process.env, CLIENT_JVMFLAGS: flags.join(" ") }, timeout: 90_000 };
  return new Promise((resolve) => {
    execFile(program!, [...args, "-server", server.address, "whoami"], options, (_error, out, err) =>
      resolve(out + err),
    );
  });
}

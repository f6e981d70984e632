import { spawn } from "node:child_process";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { GrowingText } from "../../support/growing-text.ts";
import { ProxyProcess } from "../../support/servers/proxy-process.ts";
import { until } from "../../support/until.ts";
import { type Kdc, startKdc } from "../support/kdc.ts";
import { peers } from "../support/peers.ts";
import { enterRealm, JAVA, logIn, loginProperties, saslName, saslServer } from "./realm.ts";

// The set-up of docs/guides/proxy.md: each server has a principal of its own, and the shared one.
const SHARED = "zookeeper/ensemble";
const DEADLINE_MS = 90_000;
let kdc: Kdc;
let ensemble: EnsembleProcesses;
let proxy: ProxyProcess;

function aliceProperties(serverPrincipal?: string): string[] {
  const properties = loginProperties(kdc, kdc.jaasSection("Client", "alice"));
  if (serverPrincipal !== undefined) properties["zookeeper.server.principal"] = serverPrincipal;
  return Object.entries(properties).map(([name, value]) => `${name}=${value}`);
}

beforeAll(async () => {
  kdc = await startKdc();
  enterRealm(kdc);
  const members = [1, 2, 3].map((sid) => {
    const jaas = kdc
      .jaasSection("Server", "*", kdc.keytab(`zookeeper/zk${sid}`, SHARED))
      .replace(`*@${kdc.realm}`, "*");
    return { kind: "menagerie" as const, ...saslServer(kdc, {}, jaas) };
  });
  ensemble = await EnsembleProcesses.start({ members, config: { tickTime: 2000 } });
  const configuration = kdc.write(aliceProperties(SHARED).join("\n"));
  proxy = await ProxyProcess.start(
    ensemble.connectString,
    "--sasl-moves-only",
    "--client-configuration",
    configuration,
  );
}, DEADLINE_MS);

afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([proxy?.end("SIGKILL"), ensemble?.dispose(), kdc.stop()]);
});

function apacheShell(serverPrincipal?: string) {
  const [program, ...args] = [...JAVA, ...aliceProperties(serverPrincipal).map((each) => `-D${each}`)];
  const main = [
    "-cp",
    peers().zkCliClassPath,
    "org.apache.zookeeper.ZooKeeperMain",
    "-server",
    proxy.address,
  ];
  const shell = spawn(program!, [...args, ...main]);
  onTestFinished(() => void shell.kill("SIGKILL"));
  const output = new GrowingText();
  for (const stream of [shell.stdout, shell.stderr]) stream.setEncoding("utf8").on("data", output.add);
  return { output, send: (line: string) => shell.stdin.write(`${line}\n`) };
}

it("the proxy names the cure when Java's client asks the KDC for the principal of the proxy's host", async () => {
  await apacheShell().output.sees("state:AuthFailed", DEADLINE_MS);
  await until("the proxy advises", () => proxy.log.includes("zookeeper.server.principal"), DEADLINE_MS);
});

it("Java's client moves with its Kerberos login, and another principal keeps its own identity", async () => {
  const bob = await logIn(proxy, { keyTab: kdc.keytab("bob"), serverPrincipal: SHARED });
  const { output, send } = apacheShell(SHARED);
  send(`create /alice x sasl:alice@${kdc.realm}:cdrwa`);
  await output.sees("Created /alice", DEADLINE_MS);
  expect(await proxy.figure("Movable sessions")).toBe(1);
  for (const member of ensemble.members) {
    await member.kill();
    send(`create /alice/${member.sid}`);
    const before = await output.sees(`Created /alice/${member.sid}`, DEADLINE_MS);
    expect(before, proxy.log).not.toContain("Disconnected");
    if ((await proxy.figure("Moves")) > 0 && (await proxy.figure("Failed moves")) > 0) break;
    await ensemble.startMembers(member.sid);
  }
  expect(await proxy.figure("Moves")).toBeGreaterThan(0);
  expect(await saslName(bob)).toBe(`bob@${kdc.realm}`);
}, 240_000);

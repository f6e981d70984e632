import { expect, onTestFinished, test } from "vitest";
import { connect, type TlsOptions } from "../../../src/client/index.ts";
import { PageRunner } from "../../docs/commands/page-runner.ts";
import { MANUAL, stepsToRun } from "../../docs/commands/pages.ts";

/** Keeps a session writing. The returned function stops it, and checks that it has lost nothing. */
async function keepWriting(servers: string, path: string, tls?: TlsOptions): Promise<() => Promise<void>> {
  const zk = await connect(servers, { tls, afterExpiry: "end", connectDeadlineMs: 60_000 });
  let hasEnded = false;
  onTestFinished(() => {
    hasEnded = true;
    return zk.close();
  });
  await zk.create(path, { mode: "ephemeral" });
  const versions: number[] = [];
  const writing = (async () => {
    while (!hasEnded) {
      // A write that a restart interrupts is not acknowledged, so it may or may not have happened.
      await zk.set(path, "x").then(
        ({ version }) => versions.push(version),
        () => {},
      );
      // Paces the load, which would otherwise take a processor from the restarting servers.
      await new Promise((next) => setTimeout(next, 10));
    }
  })();
  return async () => {
    hasEnded = true;
    await writing;
    // The znode is ephemeral, so this fails if the session was lost. A lost write would repeat a version.
    versions.push((await zk.set(path, "x")).version);
    expect(versions.length).toBeGreaterThan(10);
    expect(versions.filter((version, at) => version <= (versions[at - 1] ?? 0))).toEqual([]);
    await zk.close();
  };
}

test("docs/guides/security.md secures an open ensemble without losing a session or a write", async () => {
  await using runner = await PageRunner.create({}, process.execPath);
  const all = stepsToRun("docs/guides/security.md", { ...MANUAL, prerequisites: {} });
  // The TLS procedure begins with its configuration file. The commands before it are for another server.
  const steps = all.slice(all.findIndex((step) => step.kind === "file"));
  const followUpTo = (text: string) => {
    const at = steps.findIndex((step) => step.kind === "command" && step.command.includes(text));
    expect(at).toBeGreaterThan(0);
    return runner.runSteps(steps.splice(0, at));
  };
  const plain = runner.address("localhost:2181,localhost:2182,localhost:2183");
  const secure = runner.address("localhost:2281,localhost:2282,localhost:2283");

  await followUpTo("certs init");
  const endPlain = await keepWriting(plain, "/plain");
  await followUpTo("sed -i");
  await endPlain();
  const keyStore = Buffer.from(runner.read("certs/billing/keystore.pem"));
  const endSecure = await keepWriting(secure, "/secure", {
    keyStore,
    ca: runner.read("certs/billing/truststore.pem"),
  });
  await followUpTo("zkServer stop");
  await endSecure();
  await runner.runSteps(steps);
}, 240_000);

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";

/** Flags that an operator has put into Apache's own scripts. */
const FLAGS = {
  "jute.maxbuffer": "4000000",
  "zookeeper.extendedTypesEnabled": "true",
  // Apache's AdminServer reveals this value, so it cannot have the tests' marker for secrets.
  "zookeeper.DigestAuthenticationProvider.superDigest": "root:ZGlnZXN0",
};

it.each([
  ["US-ASCII", "apache-3.9"],
  ["ISO-8859-1", "apache-3.9"],
  ["GBK", "apache-3.10"],
] as const)(
  "an ensemble in %s of %s keeps its flags, is backed up and rolls back",
  async (charset, apache) => {
    const ports = [await freePort(), await freePort(), await freePort()];
    await using ensemble = await EnsembleProcesses.start(
      {
        members: ports.map((port) => ({ kind: apache, config: { "admin.serverPort": port } })),
        config: {
          initLimit: 120,
          syncLimit: 60,
          "admin.enableServer": true,
          "admin.serverAddress": "127.0.0.1",
          "admin.trustLocalCallers": true,
        },
        systemProperties: { ...FLAGS, "file.encoding": charset },
      },
      3,
    );
    const control = createServer(async ({ url }, response) => {
      const [, command, id] = url!.split("/");
      const member = ensemble.member(Number(id));
      await member.stop();
      member.become(command!.endsWith("apache") ? apache : "menagerie");
      if (command!.startsWith("start")) member.launch(member.kind === apache ? {} : { systemProperties: {} });
      response.end();
    });
    onTestFinished(() => void control.close());
    await once(control.listen(0, "127.0.0.1"), "listening");
    const commands = ["stop-apache", "start-menagerie", "stop-menagerie", "start-apache"].flatMap((name) => [
      `--${name}`,
      `curl -sf --noproxy '*' http://127.0.0.1:${(control.address() as AddressInfo).port}/${name}/{id}`,
    ]);
    const first = ensemble.member(1);
    const directory = join(first.directory, "migration");
    const plan = (...flags: string[]) =>
      runMenagerie(["migrate", "plan", ensemble.connectString, "--admin", ports.join(), ...flags]);
    const run = (...flags: string[]) =>
      runMenagerie(["migrate", "run", directory, "--settle", "0", "--timeout", "90", ...flags]);
    const paths: string[] = [];
    const write = async (): Promise<void> => {
      await using zk = await connect(first.address);
      paths.push(`/配置/café-${paths.length}`);
      await zk.ensurePath(paths.at(-1)!);
    };
    const backUp = async (): Promise<void> => {
      await write();
      const result = await runMenagerie([
        "backup",
        join(first.directory, "backups"),
        "--server",
        first.address,
      ]);
      expect(result.code, result.err).toBe(0);
    };
    await write();

    const lost = /jute\.maxbuffer.*extendedTypesEnabled.*superDigest/s;
    const files = ensemble.members.flatMap(({ configFile }) => ["--config-file", configFile]);
    expect(await plan(...files)).toMatchObject({ code: 1, out: expect.stringMatching(lost) });
    expect(await plan("--out", directory, ...commands)).toMatchObject({
      code: 0,
      out: expect.stringContaining("not compared"),
    });
    expect(await run()).toMatchObject({ code: 1, err: expect.stringMatching(lost) });
    expect(first.isRunning).toBe(false);

    for (const member of ensemble.members) {
      const flags = Object.entries(FLAGS)
        .slice(1)
        .map(([name, value]) => `-D${name}=${value}`);
      writeFileSync(join(member.directory, "java.env"), `SERVER_JVMFLAGS="${flags.join(" ")}"\n`);
      member.configure({ "jute.maxbuffer": FLAGS["jute.maxbuffer"] });
    }
    const unchanged = { code: 0, err: "", out: expect.not.stringMatching(/in Apache, and|not compared/) };
    expect(await run("--steps", "1")).toMatchObject(unchanged);
    expect(await plan(...files)).toMatchObject(unchanged);
    await backUp();
    await backUp();
    expect(await run()).toMatchObject(unchanged);
    await backUp();
    // Each log now has digests in two charsets.
    await ensemble.kill(1, 2, 3);
    await ensemble.startAll();
    for (const member of ensemble.members) {
      expect(await member.monitored("zk_digest_mismatches_count")).toBe("0");
      expect(member.log()).not.toMatch(/is damaged|digest is not the expected/);
    }

    const history = await runMenagerie(["history", "/配置", "--recursive", "--server", first.address]);
    expect(history.out + history.err).not.toContain("missing");
    for (const path of paths) expect(history.out).toContain(path);

    expect(await run("--back")).toMatchObject({ code: 0, err: "" });
    await write();
    for (const { address, kind } of ensemble.members) {
      await using zk = await connect(address);
      await zk.sync("/");
      expect([kind, (await zk.exists("/配置"))?.numChildren]).toEqual([apache, paths.length]);
    }
  },
  300_000,
);

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { rejectedClients } from "../../../src/tools/migrate/rejected-clients.ts";
import { RolloutLock } from "../../../src/tools/rollout/rollout-lock.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";

it("restarts a mixed ensemble that allows only srvr, resumes as advised, and excludes a second rollout", async () => {
  await using ensemble = await EnsembleProcesses.start(
    {
      members: ["menagerie", "apache-3.9", "menagerie"],
      config: { initLimit: 120, syncLimit: 60, "4lw.commands.whitelist": "srvr" },
    },
    2,
  );
  await using zk = await connect(ensemble.connectString, { sessionTimeoutMs: 60_000 });
  await zk.create("/owner", { mode: "ephemeral" });
  const calls: string[] = [];
  let rival: unknown;
  // A stand-in for ssh and systemctl, whose second call fails.
  const control = createServer(async ({ url }, response) => {
    const member = ensemble.member(Number(url!.slice(1)));
    const replies = await Promise.all(
      ensemble.members.map((each) => each.sendCommand("srvr").catch(() => "")),
    );
    calls.push(`${member.sid} of ${replies.filter((reply) => reply.includes("Mode: ")).length}`);
    // By the last call, the lock has outlived a restart.
    if (calls.length === 4) rival = await rollout("--timeout", "1");
    if (calls.length === 2) response.statusCode = 500;
    else await member.stop().then(() => member.launch());
    response.end();
  });
  await once(control.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void control.close());
  const url = `http://127.0.0.1:${(control.address() as AddressInfo).port}/{id}`;
  const command = [
    process.execPath,
    "-e",
    "fetch(process.argv[1]).then((reply) => process.exit(reply.ok ? 0 : 1))",
    url,
  ];
  const rollout = (...flags: string[]) =>
    runMenagerie([
      "rollout",
      "--server",
      ensemble.connectString,
      "--settle",
      "0",
      ...flags,
      "--",
      ...command,
    ]);

  const { code, err } = await rollout();
  expect([code, err]).toEqual([1, expect.stringContaining("server 3 ended with exit code 1")]);
  expect(await rollout(.../--skip [\d,]+/.exec(err)![0].split(" "))).toMatchObject({ code: 0 });
  expect(calls).toEqual(["1 of 3", "3 of 3", "3 of 3", "2 of 3"]);
  expect(rival).toMatchObject({
    code: 1,
    err: expect.stringMatching(/Another rollout.*No command was run/s),
  });
  await using reader = await connect(ensemble.member(2).address);
  expect(await reader.exists("/owner")).not.toBeNull();
  await reader.sync("/");
  expect(await reader.exists("/zookeeper/rollout")).toBeNull();
});

it.each(["apache-3.9", "menagerie"] as const)("a migration sees that %s requires a login", async (kind) => {
  await using server = await startServerProcess(kind, {
    config: {
      sessionRequireClientSASLAuth: true,
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    },
  });
  expect(await rejectedClients(server.address, {})).toContain("without a login");
  // A client that may not have the lock is warned, and not held up.
  const warnings: string[] = [];
  const lock = new RolloutLock({}, (message) => warnings.push(message));
  onTestFinished(() => lock.release());
  for (const _step of [1, 2]) expect(await lock.acquire([server.address])).toBeUndefined();
  expect(warnings).toHaveLength(1);
});

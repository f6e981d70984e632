import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { liveConfig } from "../../../src/recipes/index.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";

it("a client recovers when Apache's server is restored to a state that has its session", async () => {
  await using server = await startServerProcess("apache-3.9", {
    systemProperties: { "zookeeper.preAllocSize": "64" },
  });
  await using zk = await connect(server.address, {
    sessionTimeoutMs: 4000,
    backoff: { maxMs: 500 },
    afterRollback: "expire",
  });
  const copy = join(server.directory, "copy");
  await zk.putJson("/config", "earlier");
  cpSync(server.dataDir, copy, { recursive: true });
  await Promise.all(Array.from({ length: 500 }, () => zk.setJson("/config", "later")));
  await using config = await liveConfig(zk, "/config");
  const recovered = Promise.all([zk.when("expired"), new Promise((resolve) => config.on(resolve))]);

  await server.kill();
  rmSync(server.dataDir, { recursive: true });
  cpSync(copy, server.dataDir, { recursive: true });
  await server.start();

  await recovered;
  expect([config.value, zk.lastZxid < 500]).toEqual(["earlier", true]);
}, 120_000);

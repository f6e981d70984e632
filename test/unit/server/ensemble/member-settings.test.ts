import { expect, test } from "vitest";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { configFromEntries } from "../../../../src/config/load.ts";
import { ensembleOptionsOf } from "../../../../src/server/ensemble/member-options.ts";
import { nodeTimer } from "../../../../src/server/node-ports.ts";
import { MemoryNetwork } from "../../../../src/testing/memory-network.ts";
import { startWithAdmin } from "../../../support/servers/admin-server.ts";

test("a member whose server line has no client address reports the one of its settings", async () => {
  const entries = { initLimit: "5", syncLimit: "2", "server.1": "zk1:1:2", "server.2": "zk2:1:2" };
  const { command } = await startWithAdmin(entries, { network: new MemoryNetwork(nodeTimer).at("zk1") }, 1);
  expect((await command("zabstate")).client_address).toContain("127.0.0.1");
});

test("a lower maximum of the zxid counter reaches Zab, so that simulations run through epoch changes", () => {
  const config = configFromEntries({ dataDir: "/data", clientPort: "0" }, [], () => undefined);
  expect(ensembleOptionsOf({ ...config, ensemble: { ...config.ensemble, counterMax: 9 } }).counterMax).toBe(
    9,
  );
});

test.each([
  [{}, false],
  [{ "history.keep": "7d" }, true],
  [{ "backup.to": "/backups" }, true],
])("with %j, a returning member gets the log in order to keep its history: %s", (entries, keepsHistory) => {
  const config = virtualConfig({ dataDir: "/data", clientPort: "0", ...entries });
  expect(ensembleOptionsOf(config)).toMatchObject({ keepsHistory });
});

test("Apache's timing turns off both holds and early detection", () => {
  const config = virtualConfig({ dataDir: "/data", clientPort: "0" });
  const ensemble = { ...config.ensemble, hasApacheTiming: true, holdTimeMs: 5, detectionTimeMs: 5 };
  expect(ensembleOptionsOf({ ...config, ensemble })).toMatchObject({ holdTimeMs: 0, detectionTimeMs: 0 });
});

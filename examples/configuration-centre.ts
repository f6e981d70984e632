import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, connectLazily } from "menagerie";
import { liveConfig } from "menagerie/recipes";
import { z } from "zod";
import type { ExampleContext } from "./example-context.ts";

const Settings = z.object({ database: z.string(), pool: z.number().int().positive() });

export default async function configurationCentre({ servers, print }: ExampleContext): Promise<void> {
  // A service keeps this file in a directory that outlasts its restarts.
  const cacheFile = join(tmpdir(), `shop-${crypto.randomUUID()}.json`);
  await using shop = connectLazily(servers, { name: "shop" });
  const start = () =>
    liveConfig(shop, "/config/shop", {
      schema: Settings,
      default: { database: "localhost", pool: 1 },
      cacheFile,
      onError: () => print("  the shop reports an invalid value"),
    });
  await using config = await start();
  config.on((value, previous) => print(`  pool: ${previous.pool} -> ${value.pool}`));

  await using operator = await connect(servers, { name: "operator" });
  const step = async (what: string, change: () => Promise<unknown>): Promise<void> => {
    print(what);
    await change();
    // Only for the order of this output: wait until the shop has seen the change.
    await shop.sync();
    await config.settled();
    print(`  the shop uses ${JSON.stringify(config.value)}`);
  };
  await step("settings are stored", () => operator.putJson("/config/shop", { database: "db1", pool: 10 }));
  await step("a mistake is stored", () => operator.putJson("/config/shop", { database: "db2", pool: -5 }));
  await using restarted = await start();
  print(`after a restart, the shop uses ${JSON.stringify(restarted.value)} from its ${restarted.source}`);
  await Promise.all([config.close(), restarted.close()]);
  await Promise.all([operator.deleteAll("/config"), rm(cacheFile)]);
}

import { connect } from "menagerie";
import { liveConfig } from "menagerie/recipes";
import { z } from "zod";
import type { ExampleContext } from "./example-context.ts";

const Settings = z.object({ database: z.string(), pool: z.number().int().positive() });

export default async function configurationCentre({ servers, print }: ExampleContext): Promise<void> {
  await using shop = await connect(servers, { name: "shop" });
  await using config = await liveConfig(shop, "/config/shop", {
    schema: Settings,
    default: { database: "localhost", pool: 1 },
    onError: () => print("  the shop reports an invalid value"),
  });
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
  await step("the settings are deleted", () => operator.deleteAll("/config"));
}

import { type Client, ConnectionError, connect, KeeperError, SessionExpiredError } from "menagerie";
import { type ExampleContext, text } from "./example-context.ts";

/** An application's configuration: a copy of the children of /config, kept up to date by one recursive watch. */
class LiveConfiguration {
  readonly values = new Map<string, string>();
  readonly #waiting = new Set<() => void>();

  static async follow(zk: Client): Promise<LiveConfiguration> {
    const configuration = new LiveConfiguration();
    // Add the watch before reading, so that no change is missed in between.
    const watch = await zk.watch("/config", { mode: "persistent-recursive" });
    await configuration.readAll(zk);
    void configuration.keepUp(zk, watch);
    return configuration;
  }

  private async readAll(zk: Client): Promise<void> {
    const { children } = await zk.children("/config");
    await Promise.all(children.map((name) => this.read(zk, name)));
  }

  private async read(zk: Client, name: string): Promise<void> {
    try {
      const { data } = await zk.get(`/config/${name}`);
      this.values.set(name, text(data));
    } catch (error) {
      if (!(error instanceof KeeperError && error.code === "NONODE")) throw error;
      this.values.delete(name);
    }
  }

  private async keepUp(zk: Client, watch: Awaited<ReturnType<Client["watch"]>>): Promise<void> {
    for await (const event of watch) {
      try {
        // A gap event means that changes may have been missed while disconnected, so read everything again.
        if (event.type === "gap") await this.readAll(zk);
        else if (event.path !== "/config") await this.read(zk, event.path.slice("/config/".length));
      } catch (error) {
        // We are disconnected. Keep the last known values; a gap event follows the reconnect.
        if (!(error instanceof ConnectionError || error instanceof SessionExpiredError)) throw error;
      }
      for (const wake of this.#waiting) wake();
    }
  }

  /** Resolves once the setting has this value. Pass undefined to wait until it is deleted. */
  async until(name: string, value: string | undefined): Promise<void> {
    while (this.values.get(name) !== value) {
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
    }
  }
}

export default async function configurationCentre({ servers, print }: ExampleContext): Promise<void> {
  await using operator = await connect(servers);
  await operator.create("/config");
  await operator.create("/config/database", { data: "db1.example:5432" });
  await operator.create("/config/log-level", { data: "info" });

  await using shopConnection = await connect(servers);
  await using billingConnection = await connect(servers);
  const shop = await LiveConfiguration.follow(shopConnection);
  const billing = await LiveConfiguration.follow(billingConnection);
  const show = (): void => {
    for (const [name, { values }] of Object.entries({ shop, billing })) {
      const settings = [...values].sort().map(([key, value]) => `${key}=${value}`);
      print(`  ${name}: ${settings.join(" ")}`);
    }
  };
  print("both applications have read their configuration");
  show();

  print("the database address changes");
  const { stat } = await operator.get("/config/database");
  await operator.set("/config/database", "db2.example:5432", { version: stat.version });
  await Promise.all([shop, billing].map((each) => each.until("database", "db2.example:5432")));
  show();

  print("a write with an outdated version is rejected");
  await operator
    .set("/config/database", "db3.example:5432", { version: stat.version })
    .catch((error: KeeperError) => print(`  ${error.code} ${error.path}`));

  print("one setting is added, and another is deleted");
  await operator.create("/config/currency", { data: "EUR" });
  await operator.delete("/config/log-level");
  await Promise.all([shop, billing].map((each) => each.until("log-level", undefined)));
  show();
}

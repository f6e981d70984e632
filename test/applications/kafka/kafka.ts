import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ServerTree } from "../../support/data/server-tree.ts";
import { freePort } from "../../support/free-port.ts";
import { until } from "../../support/until.ts";
import type { Application } from "../support/application.ts";
import { DEADLINE_MS, JavaProcess } from "../support/java-process.ts";

const BROKER_IDS = [0, 1];

export class Kafka implements Application {
  readonly registry = "/brokers/ids";
  /** The brokers by id, then the driver. */
  readonly processes: JavaProcess[] = [];
  readonly #properties: readonly string[];

  /** @param properties further lines of each broker's configuration */
  constructor(properties: readonly string[] = []) {
    this.#properties = properties;
  }

  /** @param loginFlags JVM flags for a SASL login. With them, the brokers set ACLs and keep their default timeout. */
  async start(connectString: string, directory: string, loginFlags: readonly string[] = []): Promise<void> {
    const addresses: string[] = [];
    for (const id of BROKER_IDS) {
      const home = join(directory, `broker-${id}`);
      const address = `127.0.0.1:${await freePort()}`;
      const config = [
        `broker.id=${id}`,
        `listeners=PLAINTEXT://${address}`,
        "log.dirs=data",
        `zookeeper.connect=${connectString}`,
        loginFlags.length > 0 ? "zookeeper.set.acl=true" : "zookeeper.session.timeout.ms=60000",
        "auto.create.topics.enable=false",
        // The cleaner's buffer would take a third of the heap.
        "log.cleaner.enable=false",
        ...this.#properties,
      ];
      mkdirSync(home);
      writeFileSync(join(home, "server.properties"), config.join("\n"));
      this.processes.push(
        new JavaProcess("kafka", home, [...loginFlags, "kafka.Kafka", "server.properties"]),
      );
      addresses.push(address);
    }
    await Promise.all(BROKER_IDS.map((id) => this.processes[id]!.logged(`[KafkaServer id=${id}] started`)));
    this.processes.push(new JavaProcess("kafka", directory, ["KafkaDriver", addresses.join(",")]));
  }

  async create(topic: string): Promise<void> {
    await this.#request("create", topic);
  }

  async write(topic: string, records: readonly string[]): Promise<void> {
    await this.#request("produce", topic, ...records);
  }

  read(topic: string): Promise<string[]> {
    return this.#request("consume", topic);
  }

  async replaceCoordinator(readTree: () => Promise<ServerTree>): Promise<void> {
    const controller = async (): Promise<number> =>
      JSON.parse((await readTree()).get("/controller")!.data).brokerid;
    const before = await controller();
    await this.processes[before]!.stop();
    await until(
      "the other broker is the controller",
      async () => (await controller()) !== before,
      DEADLINE_MS,
    );
  }

  async #request(command: string, topic: string, ...records: string[]): Promise<string[]> {
    const answer = await this.processes.at(-1)!.request([command, topic, ...records].join(" "));
    const [status, ...args] = answer.trim().split(" ");
    if (status !== "ok") throw new Error(`${command} ${topic}: ${answer}`);
    return args;
  }
}

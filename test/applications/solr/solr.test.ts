import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freePort } from "../../support/free-port.ts";
import { until } from "../../support/until.ts";
import type { Application } from "../support/application.ts";
import { DEADLINE_MS, JavaProcess } from "../support/java-process.ts";
import { runScenario } from "../support/scenario.ts";

const HERE = import.meta.dirname;

interface Shard {
  readonly replicas: Record<string, { readonly node_name: string; readonly leader?: string }>;
}

interface ClusterStatus {
  readonly cluster: { readonly collections: Record<string, { readonly shards: Record<string, Shard> }> };
}

class Solr implements Application {
  readonly registry = "/live_nodes";
  readonly processes: JavaProcess[] = [];
  /** The running nodes by address. Requests go to the first. */
  readonly #nodes = new Map<string, JavaProcess>();

  async start(connectString: string, directory: string): Promise<void> {
    for (const name of ["node-1", "node-2"]) {
      const home = join(directory, name);
      const port = await freePort();
      mkdirSync(home);
      copyFileSync(join(HERE, "solr.xml"), join(home, "solr.xml"));
      const node = new JavaProcess("solr", home, [
        `-DzkHost=${connectString}`,
        `-Dlog4j2.configurationFile=${join(HERE, "log4j2.properties")}`,
        "SolrNode",
        String(port),
      ]);
      this.processes.push(node);
      this.#nodes.set(`127.0.0.1:${port}`, node);
    }
    await Promise.all(this.processes.map((node) => node.logged("Solr node started")));
    const configSet = join(directory, "records");
    mkdirSync(configSet);
    for (const file of ["solrconfig.xml", "schema.xml"])
      copyFileSync(join(HERE, file), join(configSet, file));
    const upload = await runMenagerie(["import", configSet, "/configs/records", "--server", connectString]);
    expect(upload).toMatchObject({ code: 0 });
  }

  async create(collection: string): Promise<void> {
    const layout = "collection.configName=records&numShards=2&replicationFactor=2&waitForFinalState=true";
    const answer = await this.#request(`admin/collections?action=CREATE&name=${collection}&${layout}`);
    expect(answer).not.toHaveProperty("failure");
  }

  async write(collection: string, records: readonly string[]): Promise<void> {
    await this.#request(`${collection}/update`, JSON.stringify(records.map((id) => ({ id }))));
  }

  async read(collection: string): Promise<string[]> {
    await this.#request(`${collection}/update`, JSON.stringify({ commit: {} }));
    const path = `${collection}/select?q=*:*&fl=id&rows=1000000`;
    const { response } = await this.#request<{ response: { docs: { id: string }[] } }>(path);
    return response.docs.map(({ id }) => id);
  }

  async replaceCoordinator(): Promise<void> {
    const overseer = async (): Promise<string> =>
      (await this.#request<{ leader: string }>("admin/collections?action=OVERSEERSTATUS")).leader;
    const before = await overseer();
    const address = before.replace(/_solr$/, "");
    await this.#nodes.get(address)!.stop();
    this.#nodes.delete(address);
    await until("the other node is the overseer", async () => (await overseer()) !== before, DEADLINE_MS);
    await until("the other node leads every shard", () => this.#leadsWithout(before), DEADLINE_MS);
  }

  async #leadsWithout(node: string): Promise<boolean> {
    const { cluster } = await this.#request<ClusterStatus>("admin/collections?action=CLUSTERSTATUS");
    return Object.values(cluster.collections)
      .flatMap(({ shards }) => Object.values(shards))
      .every(({ replicas }) =>
        Object.values(replicas).some((replica) => replica.leader === "true" && replica.node_name !== node),
      );
  }

  async #request<T>(path: string, body?: string): Promise<T> {
    const [address] = this.#nodes.keys();
    const response = await fetch(`http://${address}/solr/${path}`, {
      signal: AbortSignal.timeout(DEADLINE_MS),
      ...(body === undefined
        ? {}
        : { method: "POST", body, headers: { "content-type": "application/json" } }),
    });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as T;
  }
}

test("SolrCloud keeps every acknowledged document through a leader failure and a rolling restart", async () => {
  await runScenario(new Solr());
});

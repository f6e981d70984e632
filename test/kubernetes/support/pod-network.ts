import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type KubeObject, NAMESPACE, NODE_ADDRESS } from "./control-plane.ts";

const HOSTS_BYTES = 8192;

/** The network namespace of a pod. */
export interface Sandbox {
  readonly pid: number;
  readonly address: string;
  close(): void;
}

const shell = (script: string) => promisify(execFile)("sh", ["-ec", script]);

/** A bridge without an uplink, and the names of Services. It replaces the network plugin, DNS and kube-proxy. */
export class PodNetwork {
  #lastHost = 1;
  #hosts = "";

  async start(): Promise<void> {
    const links = (await shell("ip -brief link show up")).stdout.trim().split("\n");
    if (process.env.CLUSTER_ETC === undefined || links.some((link) => !/^(lo|pod\w+)\b/.test(link)))
      throw new Error("These tests need their own namespaces. Run them with `npm run test:kubernetes`.");
    // A fixed MAC address, because a bridge would change its own as pods come and go.
    await shell(`ip link add name pods address 02:00:00:00:00:01 type bridge
      ip address add ${NODE_ADDRESS}/24 dev pods; ip link set pods up`);
  }

  /** Every pod gets an address that no pod has had. */
  async addSandbox(): Promise<Sandbox> {
    const host = ++this.#lastHost;
    const address = `10.1.0.${host}`;
    const holder = spawn("unshare", ["--net", "sh", "-c", "echo; exec cat"]);
    await once(holder.stdout, "data");
    await shell(`ip link add name pod${host} master pods up type veth peer name eth0 netns ${holder.pid}
      nsenter --target ${holder.pid} --net sh -ec '
        ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up'`);
    return { pid: holder.pid!, address, close: () => void holder.kill() };
  }

  /** Publishes the ready endpoints of the EndpointSlices. A Service's name leads straight to its pods. */
  publish(slices: readonly KubeObject[]): void {
    const lines = slices.flatMap(({ metadata, endpoints }) => {
      const service = `${metadata.labels["kubernetes.io/service-name"]}.${NAMESPACE}.svc.cluster.local`;
      return (endpoints ?? [])
        .filter(({ conditions }: KubeObject) => conditions.ready)
        .map(
          ({ addresses, hostname }: KubeObject) =>
            `${addresses[0]} ${hostname ? `${hostname}.` : ""}${service}`,
        );
    });
    const hosts = ["127.0.0.1 localhost", ...lines].join("\n").padEnd(HOSTS_BYTES, "\n");
    // The file is mounted, so it cannot be replaced. It is not truncated either, or a reader could find it empty.
    if (hosts !== this.#hosts) writeFileSync(join(process.env.CLUSTER_ETC!, "hosts"), hosts, { flag: "r+" });
    this.#hosts = hosts;
  }

  async stop(): Promise<void> {
    await shell(
      `for link in $(ip -brief link | grep -o '^pod[0-9s]*'); do ip link delete $link || true; done`,
    );
  }
}

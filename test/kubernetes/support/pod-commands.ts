import { type ConnectOptions, connect } from "menagerie";
import { expect } from "vitest";
import { takeTour } from "../../support/tour.ts";
import { GUIDE, type KubeCluster } from "./cluster.ts";

/** Takes the tour in a follower's pod, as the guide describes it. */
export async function tourInPod(cluster: KubeCluster, release = "zk"): Promise<void> {
  const { id } = (await cluster.members(release)).findLast(({ state }) => state === "follower")!;
  const advice = await takeTour({
    command: (line) => ["kubectl", "exec", `${release}-${id - 1}`, "--", "bash", "-c", `cd /tmp && ${line}`],
    options: { env: cluster.api.env },
    curlOptions: /`(--user "admin:\$\(cat .*?)`/.exec(GUIDE)![1]!,
    signIn: {
      scheme: "sasl",
      user: "admin",
      password: (await cluster.secret(`${release}-auth`))["admin-password"],
    },
  });
  expect(advice).toEqual([`menagerie leader transfer ${id}`]);
}

/** Runs the operator's commands without flags in the last follower's pod. They must see the clients of every server. */
export async function expectPodCommands(
  cluster: KubeCluster,
  servers: readonly string[],
  login: ConnectOptions,
): Promise<void> {
  const { id } = (await cluster.members("zk")).findLast(({ state }) => state === "follower")!;
  const menagerie = (line: string) => cluster.exec(`zk-${id - 1}`, "menagerie", ...line.split(" "));
  const names = servers.map((_, at) => `client-${at}`);
  const clients = await Promise.all(
    servers.map((server, at) => connect(server, { ...login, name: names[at], sessionTimeoutMs: 40_000 })),
  );
  try {
    for (const line of ["sessions list", "top"]) {
      const output = await menagerie(line);
      for (const name of names) expect(output).toContain(name);
    }
    // A loaded machine causes findings, and with them an exit code.
    const report = await menagerie("doctor").catch(({ message }: Error) => message);
    expect(report).toContain(servers[0]);
    expect(report).not.toContain("Not examined");
    expect(await menagerie(`sessions end ${clients[0]!.session!.id}`)).toContain("Ended");
    expect(await menagerie("backup /tmp/from-follower")).toContain("Wrote the full backup");
    expect(await menagerie("leader transfer")).toContain("Done");
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

// The quickstart's tour in a pod of the default chart, and through a port-forward. tls-and-backup.test.ts adds TLS.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { stepsOf } from "../docs/commands/page-steps.ts";
import { RunningProgram } from "../support/processes/running-program.ts";
import { localSeat, type Seat, takeTour, typed } from "../support/tour.ts";
import { GUIDE, hostOf, KubeCluster } from "./support/cluster.ts";
import { tourInPod } from "./support/pod-commands.ts";

const cluster = new KubeCluster();

beforeAll(async () => {
  await cluster.start();
  await cluster.install("zk");
});
afterAll(() => cluster.stop());

test("the tour works in a follower's pod", async () => {
  await cluster.expectVoters("zk", 3);
  await tourInPod(cluster);
});

test("an ordinary user on another machine is told how to list the sessions", async () => {
  const login = `username="app" password="${(await cluster.secret("zk-users")).app}"`;
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule";
  writeFileSync(join(cluster.directory, "app.jaas"), `Client { ${module} required ${login}; };`);
  const seat = localSeat(
    cluster.directory,
    "export CLIENT_JVMFLAGS=-Djava.security.auth.login.config=app.jaas",
  );
  const { output } = await typed(seat, `menagerie sessions list --server ${hostOf("zk", 0)}`);
  expect(output).toContain("log in as a super user");
  expect(output).not.toMatch(/enable (its|the) AdminServer|whitelist/);
});

test("the tour works through a port-forward to a follower", async () => {
  await cluster.exec("zk-0", "menagerie", "delete", "/tour");
  await cluster.exec("zk-0", "menagerie", "leader", "transfer", "3");
  await cluster.expectVoters("zk", 3);
  const section = /^## Run commands through a port-forward$.*?^## /ms.exec(GUIDE)![0];
  const [forward, ...setup] = stepsOf(section).flatMap((step) =>
    step.kind === "command" ? step.command : [],
  );
  const { env } = cluster.api;
  await new RunningProgram(forward!.split(" "), { env }).prints(/127.0.0.1:8080/);
  const shell = localSeat(cluster.directory, [`export KUBECONFIG=${env.KUBECONFIG}`, ...setup].join("\n"));
  // Unlike the node, a user's machine cannot resolve the names of the pods.
  const hide =
    'echo "hosts: files" >nsswitch.conf && mount --bind nsswitch.conf /etc/nsswitch.conf && exec "$@"';
  const seat: Seat = {
    ...shell,
    command: (line) => ["unshare", "--mount", "sh", "-c", hide, "-", ...shell.command(line)],
    curlOptions: /`(--user "admin:\$PASSWORD")`/.exec(section)![1]!,
    signIn: { scheme: "sasl", user: "admin", password: (await cluster.secret("zk-auth"))["admin-password"] },
    isTunnel: true,
  };
  expect(await takeTour(seat)).toEqual(["menagerie leader transfer 1"]);
});

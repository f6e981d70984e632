import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { membershipIn } from "../../../../src/monitor/server-state.ts";
import { MemberEditor } from "../../../../src/server/joining/member-editor.ts";
import { clientsOfPreviousCa } from "../../../../src/tools/apply/ca-review.ts";
import type { EnsemblePlan } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { savedPlan } from "../../../../src/tools/apply/directory/saved-plan.ts";
import { HostCertificates } from "../../../../src/tools/apply/host-certificates.ts";
import { HostShell } from "../../../../src/tools/apply/host-shell.ts";
import { parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { HostUpdates } from "../../../../src/tools/apply/host-updates.ts";
import { RolloutStoppedError } from "../../../../src/tools/rollout/rolling-change.ts";
import { RolloutLock } from "../../../../src/tools/rollout/rollout-lock.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { FakeSite } from "../../../support/cli/fake-site.ts";
import { liftQueryDeadlines } from "../../../support/cli/query-deadlines.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { override } from "../../../support/override.ts";
import { buildCa } from "../../../support/security/certificate-builder.ts";

function deploymentOf(site: FakeSite, skippedIds: number[] = [], changes: Partial<EnsemblePlan> = {}) {
  return newDeployment(
    { ...savedPlan(site.path("ensemble"))!, ...changes },
    { skippedIds, retiresCas: true },
  );
}

async function installedSite() {
  const site = await FakeSite.start();
  await site.menagerie("ensemble", "apply --yes");
  site.steps.length = 0;
  return site;
}

test.each(["leader", "standalone"])("a second %s is tolerated only briefly", async (role) => {
  const deployment = deploymentOf(await FakeSite.start());
  const withSecond = (second: string) => [
    { name: "a", role: "leader" },
    { name: "b", role: second },
  ];
  const read = vi.fn().mockResolvedValue(withSecond(role));
  for (const each of [role, "looking", "follower"]) read.mockResolvedValueOnce(withSecond(each));
  vi.mocked(deployment.poolOf).mockReturnValue({ read, probe: async () => {} });
  expect(await deployment.read()).toEqual(withSecond("follower"));
  await expect(deployment.read()).rejects.toThrow("a and b lead separate ensembles");
});

test.each([
  [[], true],
  [[3], false],
])("with the skipped hosts %j, CAs may be retired: %s", async (ids, mayRetire) => {
  const deployment = deploymentOf(await FakeSite.start(), ids);
  expect(deployment.certificates.map((each) => deployment.mayRetire(each))).toEqual([mayRetire, mayRetire]);
});

test("an ensemble is created neither by a joining host, nor once any host has txns", async () => {
  const site = await FakeSite.start();
  const deployment = deploymentOf(site, [], { joining: ["zk3.invalid"] });
  const origins = async (fact: string) => {
    site.hosts[1]!.output.show = [`fact: ${fact}`];
    await deployment.show(site.hosts[1]!);
    const { mock } = vi.mocked(HostShell.prototype.run).mockClear();
    for (const host of site.members) await deployment.run(host, "version");
    return mock.calls.map(([, files]) => /^origin=(.*)/m.exec(files["install.sh"]!)![1]);
  };
  expect(await origins("data")).toEqual(["empty", "empty", "leader"]);
  expect(await origins("txns")).toEqual(["leader", "leader", "leader"]);
});

test("a new host starts as an observer under the lock, and is promoted only after it was added", async () => {
  const site = await installedSite();
  await site.menagerie("ensemble", "init --add zk4.invalid");
  const deployment = deploymentOf(site);
  await deployment.survey();
  vi.mocked(deployment.poolOf).mockImplementation((hosts) => ({
    read: async () =>
      hosts.map(({ id, name }) => ({
        serverId: id,
        name,
        address: name,
        role: !site.hosts[id - 1]!.isUp ? "unreachable" : id === 1 ? "leader" : "follower",
        zxid: "0x1",
        numbers: {},
        membership: deployment.membership,
      })),
    probe: async () => {},
  }));
  const { steps } = site;
  vi.mocked(RolloutLock.prototype.acquire).mockImplementation(
    async () => void steps.push("acquire the lock"),
  );
  vi.spyOn(RolloutLock.prototype, "release").mockImplementation(async () => {
    await new Promise(setImmediate);
    steps.push("release the lock");
  });
  const rejections = ["busy", undefined, "behind"];
  const membership = membershipIn(
    site.hosts.map(({ id, name }) => `server.${id}=${name}:2888:3888`).join("\n"),
  )!;
  const editor = override(
    new MemberEditor({ client: idleClient(), status: async () => "", async pause() {} }),
    {
      change: async (request) => {
        const rejection = rejections.shift();
        steps.push(
          `${request(membership).kind} is ${rejection === undefined ? "accepted" : `rejected as ${rejection}`}`,
        );
        return { rejection };
      },
      memberStates: async () => ({ membership }),
    },
  );
  await new HostUpdates(
    deployment,
    { timeoutMs: 5000, settleMs: 0 },
    { print: () => {}, editMembers: (_servers, _options, work) => work(editor) },
  ).run();
  // The site records each step on a host as the host's id and the step's name.
  const onNewHost = (step: string): string => `4 ${step}`;
  expect(steps).toEqual([
    "acquire the lock",
    onNewHost("install"),
    onNewHost("commit"),
    "add is rejected as busy",
    "add is accepted",
    "promote is rejected as behind",
    "add is accepted",
    "promote is accepted",
    "acquire the lock",
    "release the lock",
  ]);
  expect(site.hosts[3]!.live["zoo.cfg"]).toContain("server.4=zk4.invalid:2888:3888:observer");
  expect(savedPlan(site.path("ensemble"))).toMatchObject({ joining: [], hosts: { length: 4 } });
});

test("a restarted server settles before its files are committed", async () => {
  const site = await installedSite();
  site.hosts[1]!.live["zoo.cfg"] = `snapCount=7\n${site.hosts[1]!.live["zoo.cfg"]}`;
  const times: Record<string, number> = {};
  site.afterStep = (step) => {
    times[step] = performance.now();
    return false;
  };
  await site.menagerie("ensemble", "apply --yes --edits discard --settle 7");
  expect(times.commit! - times.install!).toBe(7000);
});

test("new certificates do not commit the settings of an interrupted run", async () => {
  const site = await installedSite();
  const host = site.hosts[1]!;
  host.live["tls/crl.pem"] = "";
  host.old = host.live;
  await site.menagerie("ensemble", "apply --yes");
  expect(site.steps.filter((step) => !step.endsWith("record"))).toEqual([
    "2 certificates",
    "2 install",
    "2 commit",
  ]);
});

test("a run stops if something else replaces the certificates that it has sent", async () => {
  const site = await installedSite();
  site.hosts[1]!.live["tls/crl.pem"] = "";
  site.afterStep = (step, { live }) => {
    if (step === "commit") live["tls/crl.pem"] = "";
    return site.steps.length > 6;
  };
  expect(await site.menagerie("ensemble", "apply --yes", 1)).toContain(
    "Something else changes the certificates on zk2",
  );
});

test("keeping a CA that all hosts trust needs a confirmation", async () => {
  const site = await installedSite();
  const { pem } = buildCa("Other");
  for (const { live } of site.members) live["tls/truststore.pem"] += pem;
  await site.menagerie("ensemble", "apply --edits keep", 1);
  expect(site.steps).toEqual([]);
});

test("a replacement that fails between the two CAs does not count as begun", async () => {
  const site = await installedSite();
  const { beginReplacement } = HostCertificates.prototype;
  vi.spyOn(HostCertificates.prototype, "beginReplacement")
    .mockImplementationOnce(beginReplacement)
    .mockImplementationOnce(() => {
      throw new RolloutStoppedError("The disk is full.");
    });
  await site.menagerie("ensemble", "apply --yes --replace-cas", 1);
  expect(await site.menagerie("ensemble", "apply --dry-run --replace-cas")).toContain("will be replaced");
});

test("the clients of the previous CA are named once, and so are the hosts that cannot tell", async () => {
  const deployment = deploymentOf(await installedSite());
  await deployment.survey();
  deployment.clientCa.beginReplacement(deployment.hosts);
  const { subject } = deployment.clientCa.folders.currentCa()!;
  const client = (name: string, address: string, issuer: string) => ({
    x509_identity: name,
    x509_issuer: issuer,
    remote_socket_address: address,
  });
  const replies = [
    { error: "busy" },
    {
      connections: [{}, client("a", "/[::1]:5", subject)],
      secure_connections: [
        client("b", "/192.0.2.1:5", subject),
        client("b", "/192.0.2.1:6", subject),
        client("c", "", "CN=new"),
      ],
    },
    { connections: [], secure_connections: [] },
  ];
  vi.mocked(deployment.adminCommand).mockImplementation(async ({ id }) => JSON.stringify(replies[id - 1]));
  expect(await clientsOfPreviousCa(deployment)).toEqual(
    [/zk1.*busy/, /^a at \[::1\] still/, /^b at 192.0.2.1 still/].map((pattern) =>
      expect.stringMatching(pattern),
    ),
  );
});

test("an admin command goes to the port in the host's present settings", async () => {
  liftQueryDeadlines();
  const deployment = deploymentOf(await FakeSite.start());
  vi.mocked(deployment.adminCommand).mockRestore();
  const accept = vi.fn((socket: Socket) => void socket.destroy());
  const server = createServer(accept).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const live = { "zoo.cfg": `admin.serverPort=${(server.address() as AddressInfo).port}` };
  await expect(
    deployment.adminCommand({ ...parseHostState({ id: 1, name: "127.0.0.1" }, []), live }, "ruok"),
  ).rejects.toThrow();
  expect(accept).toHaveBeenCalled();
});

test("a host loses the files of an abandoned attempt, and a list of members that lacks it", async () => {
  const deployment = deploymentOf(await installedSite());
  await deployment.survey();
  const host = deployment.hosts[0]!;
  expect(
    deployment.changesOf({ ...host, live: { ...host.live, a: "", own: "" }, attempted: { a: "" } }),
  ).toEqual(["a: removed"]);
  const { mock } = vi.mocked(HostShell.prototype.run).mockClear();
  for (const id of [1, 2])
    await deployment.send({ ...host, membership: membershipIn(`server.${id}=a:1:2`) }, "check");
  expect(mock.calls.map(([, , args]) => args.includes("--new-members"))).toEqual([false, true]);
});

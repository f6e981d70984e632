import { describe, expect, it } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { OperatedEnsemble } from "../../sim/operator/operated-ensemble.ts";
import type { Files } from "../../sim/recovery/timeline.ts";
import { CONFIG_FILE } from "../../sim/virtual/virtual-config.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";
import { type Client, OPEN_ACL } from "../../src/client/index.ts";

const SLOW = { timeout: 120_000 };
/** Start orders by id. Servers in one group start together. */
const ORDERS = ["1 2 3", "2 1 3", "2 3 1", "123"];
/** Every restart of a follower then leaves it without a log. */
const WITHOUT_LOGS = ["forceSnapshotSync=true"];
const WITH_RECONFIG = ["reconfigEnabled=true", "skipACL=yes"];
/** As in an ensemble from `menagerie init`, the first leader sets the ACL of the root. */
const WITH_ADMINISTRATOR = [
  "reconfigEnabled=true",
  "admin.initialAdministrator=CN=admin",
  "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
];

class Site extends OperatedEnsemble {
  static run(
    options: { settings?: string[]; observers?: number; seed?: number; write?: (line: string) => void },
    script: (site: Site) => Promise<void>,
  ): Promise<void> {
    const all = { seed: 1, checkers: [], restartsMembers: false, ...options };
    return ScriptedCluster.run(all, (cluster) => script(new Site(cluster, 3)));
  }

  get first(): VirtualMember {
    return this.members[0]!;
  }

  /** Runs calls in a session of their own, and waits for the commit record. */
  async session(calls: (client: Client) => Promise<unknown>): Promise<void> {
    const serving = this.members.filter(({ isOn, peer, database }) => isOn && (!peer || database));
    if (serving.length === 0) return;
    const { client } = this.cluster.client(serving.map(({ sid }) => sid));
    await this.cluster.clock.runUntil(calls(client).then(() => client.close()));
    await this.cluster.clock.advance(300);
  }

  /** Logs a session and a failed write. */
  healthCheck(): Promise<void> {
    return this.session((client) => expect(client.delete("/missing")).rejects.toThrow(/missing/));
  }

  /** Stops all members and starts these, with a health check whenever any of them serves. */
  async restart(order = "123"): Promise<void> {
    for (const member of this.members) member.kill();
    for (const group of order.split(" ")) {
      for (const sid of group) this.members[Number(sid) - 1]!.start();
      await this.cluster.clock.advance(1500);
      await this.healthCheck();
    }
  }

  async wipe(): Promise<void> {
    for (const member of this.members) await this.replace(member, new Map());
  }

  async runStandalone(member: VirtualMember, work: () => Promise<unknown>): Promise<void> {
    const config = Buffer.from(member.disk.get(CONFIG_FILE)!).toString();
    for (const each of this.members) each.kill();
    member.configure(config.replace(/^(server\.|standaloneEnabled).*$/gm, "").concat("\nclientPort=2181"));
    await this.confirmStandalone(member);
    member.start();
    await work();
    member.kill();
    member.configure(config);
  }

  /** Expects all members to serve the same tree and sessions, and only these to report doubtful txns. */
  async expectServing(doubtful: number[] = []): Promise<void> {
    await this.settle();
    await this.write();
    const states = this.members.map(({ database }) => [
      database!.tree.treeDigest(),
      [...database!.sessions.keys()].sort(),
    ]);
    expect(states).toEqual(states.map(() => states[0]));
    expect(this.members.filter((each) => this.hasDoubt(each)).map(({ sid }) => sid)).toEqual(doubtful);
  }
}

const asApache = (files: Files): Files => new Map([...files].filter(([name]) => !name.startsWith("safety.")));

describe.each([
  ["Menagerie", (files: Files) => files],
  ["Apache", asApache],
])("with the files of %s", SLOW, (_, convert) => {
  it.each(ORDERS.flatMap((order) => [1, 3].map((elections) => ({ order, elections }))))(
    "restored data replaces an installation of $elections elections, in the order $order",
    ({ order, elections }) =>
      Site.run({ settings: elections > 1 ? WITHOUT_LOGS : [] }, async (site) => {
        for (let count = 0; count < elections; count++) await site.restart();
        const installed = site.members.map((each) => site.files(each));
        await site.wipe();
        await site.restart();
        await site.write();
        await site.replace(site.first, convert(site.files(site.first)));
        for (const at of [1, 2]) await site.replace(site.members[at]!, installed[at]!);
        await site.restart(order);
        await site.expectServing();
      }),
  );

  it.each([
    ["2 3 1", []],
    ["2 3 1", WITHOUT_LOGS],
    ["123", WITHOUT_LOGS],
  ])("restored data replaces an installation with an initial administrator (%s, %j)", (order, settings) =>
    Site.run({ settings: [...WITH_ADMINISTRATOR, ...settings] }, async (site) => {
      for (let count = 0; count < 2; count++) await site.restart();
      const { tree } = site.first.database!;
      expect(tree.aversion(tree.lookup("/"))).toBe(1);
      const installed = site.members.map((each) => convert(site.files(each)));
      await site.wipe();
      await site.restart();
      await site.write();
      await site.replace(site.first, convert(site.files(site.first)));
      for (const at of [1, 2]) await site.replace(site.members[at]!, installed[at]!);
      await site.restart(order);
      await site.expectServing();
    }),
  );

  it.each([[[]], [WITHOUT_LOGS]])(
    "restored data replaces an installation that has had a reconfig (%j)",
    (settings) =>
      Site.run({ settings: [...WITH_RECONFIG, ...settings], observers: 1 }, async (site) => {
        await site.restart();
        await site.write();
        const restored = convert(site.files(site.first));
        await site.wipe();
        await site.restart();
        await site.session((client) => client.reconfig({ leaving: ["4"] }));
        await site.restart();
        await site.replace(site.first, restored);
        await site.restart("2 3 1");
        await site.write();
      }),
  );

  it.each([...ORDERS.map((order) => ({ order, elections: 2 })), { order: "2 3 1", elections: 1 }])(
    "volumes that differ by sessions and $elections elections all serve, in the order $order",
    ({ order, elections }) =>
      Site.run({ observers: 1 }, async (site) => {
        await site.restart("1234");
        await site.write();
        const volumes = new Map<VirtualMember, Files>();
        const copy = (member: VirtualMember) => volumes.set(member, convert(site.files(member)));
        await site.session(async (client) => {
          await client.create("/ephemeral", { mode: "ephemeral" });
          await new Promise<void>((resolve) => site.cluster.clock.after(300, resolve));
          for (const member of site.voters) copy(member);
        });
        await site.healthCheck();
        copy(site.members[3]!);
        for (let count = 0; count < elections; count++) await site.restart();
        copy(site.first);
        for (const [member, files] of volumes) await site.replace(member, files);
        await site.restart(`${order} 4`);
        await site.expectServing();
      }),
  );

  it.each(ORDERS)("a member of an empty installation joins, in the order %s", (order) =>
    Site.run({}, async (site) => {
      for (let count = 0; count < 3; count++) await site.restart();
      const installed = convert(site.files(site.first));
      await site.wipe();
      await site.restart();
      await site.write();
      await site.replace(site.first, installed);
      await site.restart(order);
      await site.expectServing();
    }),
  );
});

describe("a former standalone server", SLOW, () => {
  it.each(ORDERS)("joins after a health check, in the order %s", (order) =>
    Site.run({}, async (site) => {
      await site.runStandalone(site.first, () => site.healthCheck());
      await site.restart(order);
      await site.expectServing();
    }),
  );

  it.each(ORDERS)("brings its data to servers that have had more sessions, in the order %s", (order) =>
    Site.run({}, async (site) => {
      await site.runStandalone(site.first, async () => site.writes.push(await site.create([site.first])));
      for (const member of site.members.slice(1))
        await site.runStandalone(member, () => site.healthCheck().then(() => site.healthCheck()));
      await site.restart(order);
      await site.expectServing();
    }),
  );

  it.each([1, 2, 3, 4, 5, 6])("gets no help from a voter that has missed the first write (seed %i)", (seed) =>
    Site.run({ seed }, async (site) => {
      await site.restart();
      site.members[1]!.kill();
      await site.write();
      await site.replace(site.first, new Map());
      await site.runStandalone(site.first, () => site.create([site.first]));
      await site.restart();
      await site.expectServing([1]);
    }),
  );

  // Apache elects the empty voter instead, and then truncates the write.
  it("cannot replace the first write on its only holder, which was down during the election", () =>
    Site.run({}, async (site) => {
      const holder = site.members[2]!;
      await site.restart();
      site.members[1]!.kill();
      await site.write();
      await site.replace(site.first, new Map());
      await site.runStandalone(site.first, () => site.create([site.first]));
      const files = asApache(site.files(holder));
      await site.restart("12 3");
      expect(holder.peer!.safety?.server).toBe(holder.sid);
      expect(asApache(site.files(holder))).toEqual(files);
    }));

  it("joins an empty ensemble as an observer, and reports its data", () =>
    Site.run({ observers: 1 }, async (site) => {
      await site.runStandalone(site.first, () => site.create([site.first]));
      await site.replace(site.members[3]!, site.files(site.first));
      await site.replace(site.first, new Map());
      await site.restart("123 4");
      await site.expectServing([4]);
    }));

  it.each([1, 9])(
    "replaces an empty leader on slow disks in one election, and logs no error (seed %i)",
    async (seed) => {
      const lines: string[] = [];
      await Site.run(
        { seed, settings: ["tickTime=500"], write: (line) => lines.push(line) },
        async (site) => {
          await site.runStandalone(site.first, async () => site.writes.push(await site.create([site.first])));
          await site.restart("23");
          for (const each of site.members)
            each.diskLatencyMs = (operation) => (/^sync/.test(operation) ? 200 : 0);
          site.first.start();
          await site.settle();
        },
      );
      expect(lines.filter((line) => line.includes("server 1 has data"))).not.toEqual([]);
      expect(
        lines.filter((line) => /refuses to join|initLimit \(|cannot connect to leader/.test(line)),
      ).toEqual([]);
    },
  );

  it("joins an ensemble whose first write arrives before its empty leader can step down", () =>
    Site.run({ seed: 21 }, async (site) => {
      const { clock } = site.cluster;
      await site.runStandalone(site.first, () => site.create([site.first]));
      await site.restart("23");
      const { client } = site.cluster.client([2, 3]);
      await clock.runUntil(client.exists("/"));
      site.first.start();
      await clock.advance(20);
      site.writes.push(site.nextPath());
      await clock.runUntil(client.create(site.writes[0]!).then(() => client.close()));
      await site.expectServing([1]);
    }));

  it("reports its test znode if another one wins", () =>
    Site.run({}, async (site) => {
      for (const member of site.members)
        await site.runStandalone(member, async () => site.writes.splice(0, 1, await site.create([member])));
      await site.restart("23 1");
      await site.expectServing([1, 2]);
    }));
});

describe.each([
  ["a log", []],
  ["only a snapshot", WITHOUT_LOGS],
])("a voter with %s", SLOW, (_, settings) => {
  /** Rolls servers 2 and 3 back to before `calls`, and lets them serve before server 1 returns. */
  async function lose(site: Site, calls: (client: Client) => Promise<unknown>): Promise<void> {
    await site.restart();
    await site.write();
    const old = site.files(site.leader);
    await site.session(calls);
    await site.restart();
    for (const member of site.members.slice(1)) await site.replace(member, old);
    await site.restart("23 1");
  }

  it.each<[string, (client: Client) => Promise<unknown>]>([
    ["a set", (client) => client.set("/w0", "new")],
    ["a delete", (client) => client.delete("/w0")],
    ["a setACL", (client) => client.setAcl("/w0", OPEN_ACL)],
    ["the first setACL of the root", (client) => client.setAcl("/", OPEN_ACL)],
    ["an ephemeral create", (client) => client.create("/lock", { mode: "ephemeral" })],
  ])("halts an ensemble that has lost %s", (_, calls) =>
    Site.run({ settings }, async (site) => {
      await lose(site, calls);
      expect(site.members.map(({ peer }) => peer!.safety?.state)).toEqual(["halted", "halted", "halted"]);
    }),
  );

  it("joins an ensemble that has lost only sessions", () =>
    Site.run({ settings }, async (site) => {
      await lose(site, (client) => client.exists("/"));
      await site.expectServing();
    }));
});

it("younger foreign files without a lineage do not win an election", SLOW, () =>
  Site.run({}, async (site) => {
    await site.restart();
    await site.write();
    const real = site.files(site.first);
    await site.wipe();
    await site.cluster.clock.advance(30_000);
    await site.restart();
    for (let count = 0; count < 2; count++) await site.create(site.members);
    await site.replace(site.first, asApache(site.files(site.leader)));
    for (const member of site.members.slice(1)) await site.replace(member, real);
    await site.restart("1 2 3");
    await site.expectServing([1]);
  }),
);

describe.each([1, 4])("in an ensemble that began on Apache, foreign files of %i epochs", SLOW, (epochs) => {
  /** Gives server 1 the highest zxid, and returns the foreign writes. */
  async function mixUp(site: Site): Promise<string[]> {
    for (let count = 0; count < epochs; count++) {
      await site.restart();
      for (const _ of [1, 2]) await site.write();
    }
    const foreign = site.files(site.first);
    const writes = site.writes.splice(0);
    await site.wipe();
    await site.restart();
    await site.write();
    const real = site.files(site.first);
    for (const each of site.members) await site.replace(each, asApache(each === site.first ? foreign : real));
    return writes;
  }

  // With some seeds, one real member starts so late that the quorum needs the foreign one, as in the next test.
  it.each([1, 3, 7])("lose against a quorum with the real data (seed %i)", (seed) =>
    Site.run({ seed }, async (site) => {
      await mixUp(site);
      await site.restart();
      await site.settle(site.members.slice(1));
      expect(site.hasDoubt(site.first) || site.first.peer!.safety?.state === "staying-out").toBe(true);
    }),
  );

  it("win as on Apache if the quorum needs them, and the real data is set aside and reported", () =>
    Site.run({}, async (site) => {
      site.writes = await mixUp(site);
      await site.restart("12 3");
      await site.expectServing([2, 3]);
    }));
});

it("a member without a lineage joins a leader whose last vote is older than the first write", SLOW, () =>
  Site.run({}, async (site) => {
    await site.restart("23 1");
    await site.write();
    await site.replace(site.first, asApache(site.files(site.first)));
    site.first.start();
    await site.expectServing();
  }),
);

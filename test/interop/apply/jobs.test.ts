// The jobs of the guides, one after another on one ensemble. APPLY_SEEDS=3,4 runs other orders and interruptions.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { revokedSerialNumbers } from "../../../src/tools/certs/revocation-list.ts";
import { BACKUPS, Site } from "./site.ts";

const ENCRYPTION = "backup.passwordFile=/etc/zookeeper/backup.password";

test.each((process.env.APPLY_SEEDS ?? "1,2").split(",").map(Number))(
  "the jobs in the order of seed %i",
  { timeout: 3_600_000 },
  async (seed) => {
    const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 100 });
    const below = (limit: number): number => numbers.pop()! % limit;
    const site = await Site.start("zk1");
    const settings = [ENCRYPTION, "backup.interval=20s"];
    let hosts = ["zk1"];
    let lastId = 1;

    /** Resolves with the output until the interruption. @param steps how many steps the job has at least */
    async function apply(steps: number, flags = ""): Promise<string> {
      const output = await site.interruptApply(flags, 1 + below(hosts.length), "record");
      await site.interruptApply(flags, 1 + below(steps));
      await site.apply(flags);
      return output;
    }
    async function add(count: number): Promise<void> {
      const added = Array.from({ length: count }, () => `zk${++lastId}`);
      hosts.push(...added);
      await site.control("boot", ...added);
      await site.operator(`menagerie init --add ${added.join(" ")}`);
      await apply(2 * count);
    }
    async function lose(): Promise<string> {
      const host = hosts[below(hosts.length)]!;
      await site.control("destroy", host);
      return host;
    }
    async function replaceCas(loss: string): Promise<void> {
      await site.operator(`rm -rf old new; cp -r ensemble/certs/app old; ${loss}`);
      const starts = await site.starts(hosts);
      const plan = await apply(6 * hosts.length, "--replace-cas");
      expect(plan.match(/update without a restart/g), plan).toHaveLength(hosts.length);
      await site.operator(
        "[ -d ensemble/certs/app ] || menagerie certs client app --dir ensemble; cp -r ensemble/certs/app new",
      );
      expect([await site.connects("old"), await site.connects("new")]).toEqual([true, true]);
      await apply(4 * hosts.length, "--retire-cas");
      await site.operator("cp new/truststore.pem old/");
      expect([await site.connects("old"), await site.connects("new")]).toEqual([false, true]);
      expect(await site.stoppedApply("--dir outdated --edits discard")).toContain(
        "the CAs of another directory",
      );
      expect(await site.starts(hosts)).toEqual(starts);
    }

    /** The serial numbers in the two lists, which must be the same on all hosts. */
    async function revocations(): Promise<string[][]> {
      const listsOf = (host: string) =>
        Promise.all(
          ["tls", "quorum-tls"].map(async (folder) =>
            revokedSerialNumbers(await site.root(host, `cat /etc/zookeeper/${folder}/crl.pem`)).sort(),
          ),
        );
      const all = await Promise.all(hosts.map(listsOf));
      expect(all).toEqual(hosts.map(() => all[0]));
      return all[0]!;
    }

    const jobs = Object.entries({
      async "change a setting"() {
        settings.push("jute.maxbuffer=4000000");
        await site.operator(`echo ${settings.at(-1)} >>ensemble/zoo.cfg`);
        await apply(2 * hosts.length);
        await site.operator("rm -r ensemble; mv outdated ensemble");
        expect(await site.stoppedApply()).toContain(settings.at(-1));
        await site.follow("maintenance", "Share the directory");
      },
      // The staging copy keeps running during the later jobs.
      async "rehearse a restore"() {
        await site.control("boot", "zk9");
        expect(await site.follow("backup", "Rehearse a restore")).toMatch(/job\d+/);
      },
      "grow to five": () => add(2),
      async "rebuild under the old name"() {
        await site.control("boot", await lose());
        await apply(2);
      },
      async "rebuild under a new name"() {
        const lost = await lose();
        hosts = hosts.filter((host) => host !== lost);
        // The shell still has the earlier connect string.
        expect(
          await site.operator(
            `menagerie member remove ${lost.slice(2)}; cat ensemble/admin.env; menagerie certs list app --dir ensemble; menagerie status --cluster`,
          ),
        ).not.toContain(lost);
        await add(1);
      },
      async "renew, and revoke a member's key"() {
        const host = hosts[below(hosts.length)];
        await site.operator(`cp -r ensemble/certs/${host} leaked; menagerie certs renew ${hosts.join(" ")} --dir ensemble
        menagerie certs revoke ${host} --dir ensemble; rm -r ensemble/{certs,quorum-certs}/${host}`);
        await apply(4 * hosts.length);
        const published = await revocations();
        await site.apply("--dir outdated");
        expect(await revocations()).toEqual(published);
        expect(await site.connects("leaked")).toBe(false);
      },
      "replace the CAs": () => replaceCas(seed % 2 === 0 ? "true" : "rm ensemble/*certs/authority/key.pem"),
      "replace the CAs of a lost directory": () =>
        replaceCas(`rm -r ensemble; menagerie init ${hosts.join(" ")} --backup-to ${BACKUPS}`),
      async "lose everything"() {
        await site.operator("menagerie create /last");
        await site.awaitBackup(hosts[0]!, "/last");
        await site.control("destroy", ...hosts);
        await site.control("boot", ...hosts);
        expect(await site.stoppedApply()).toContain("--recreate backup");
        await site.interruptApply("--recreate backup", 1 + below(hosts.length));
        await site.apply();
      },
    });

    await site.operator(`menagerie init zk1 --backup-to ${BACKUPS}; menagerie certs client app --dir ensemble
    echo s3cr3t-of-the-backups >ensemble/files/backup.password; printf '%s\\n' ${settings.join(" ")} >>ensemble/zoo.cfg`);
    const order: [name: string, job: () => Promise<unknown>][] = [
      ["install", () => apply(2)],
      ["grow to three", () => add(2)],
    ];
    while (jobs.length > 0) order.push(...jobs.splice(below(jobs.length), 1));
    let revoked: string[][] = [[], []];
    for (const [at, [name, job]] of order.entries()) {
      process.stderr.write(`seed ${seed}: ${name}\n`);
      await site.operator("rm -rf outdated; cp -a ensemble outdated");
      await job();
      await site.expectEnsemble(hosts, ...settings);
      for (const host of hosts)
        await site.root(host, "! ls /etc/zookeeper.apply | grep -xE 'old|new|replaced|restart'");
      const earlier = revoked.map((list) => expect.arrayContaining(list));
      revoked = await revocations();
      expect(revoked).toEqual(earlier);
      await site.operator(`menagerie create /after-${at}-jobs`);
      await site.awaitBackup(hosts[0]!, `/after-${at}-jobs`);
    }
  },
);

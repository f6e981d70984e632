// The jobs of two operators on fake hosts. interop/apply/jobs.test.ts has real ones. APPLY_SEEDS=3,4 runs other orders.
import { appendFileSync, cpSync, readFileSync, rmSync } from "node:fs";
import { expect } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { certificatesIn } from "../../../src/tools/certs/certified.ts";
import { revokedSerialNumbers } from "../../../src/tools/certs/revocation-list.ts";
import { FakeHost } from "../cli/fake-hosts.ts";
import { FakeSite } from "../cli/fake-site.ts";
import { commitAll, git, lacksGit } from "../cli/git-copies.ts";

export const SEEDS: readonly number[] = (process.env.APPLY_SEEDS ?? "1").split(",").map(Number);
const CAS = { certs: "tls", "quorum-certs": "quorum-tls" };
const BACKUPS = "/var/backups/zookeeper";

/** @param where at how many of its steps each job is interrupted */
export async function runJobs(seed: number, where: "one" | "every"): Promise<void> {
  const site = await FakeSite.start();
  const rng = createPrng(seed);
  const read = (name: string): string => readFileSync(site.path(name), "latin1");
  const settings: string[] = [];
  const written: number[] = [];
  const retired: string[] = [];
  const revoked: [folder: string, serialNumber: string][] = [];
  const copy = (from: string, to: string): void => {
    rmSync(site.path(to), { recursive: true, force: true });
    cpSync(site.path(from), site.path(to), { recursive: true });
  };
  const set = (directory: string, line: string): void => {
    settings.push(line);
    appendFileSync(site.path(`${directory}/zoo.cfg`), `${line}\n`);
  };

  /** Runs `apply` until it is done. Each run is killed at a step where none was killed before. */
  async function apply(directory: string, flags = ""): Promise<void> {
    const killedAt = new Set<string>();
    let left = where === "one" ? rng.below(9) : undefined;
    site.afterStep = (step, host) => {
      expectSecure();
      if (left !== undefined) return left-- === 0;
      const place = JSON.stringify([step, host.id, step === "record" || host.live]);
      return killedAt.size < killedAt.add(place).size;
    };
    // Once a host has its data again, the directory remembers the rest.
    for (
      let line = flags;
      !(await site.menagerie(directory, `apply --yes ${line}`.trim())).includes("Done.");
    )
      if (line.includes("--recreate") && site.steps.at(-1)!.match(/install|commit/)) line = "";
    site.afterStep = () => false;
  }
  const quietly = (directory: string, flags = "") => site.menagerie(directory, `apply --yes ${flags}`.trim());
  async function expectStop(directory: string, message: string, flags = ""): Promise<void> {
    const count = site.steps.length;
    expect(await site.menagerie(directory, `apply --yes ${flags}`.trim(), 1)).toContain(message);
    expect(site.steps).toHaveLength(count);
  }
  function expectSecure(): void {
    for (const { live } of site.members.filter(({ hasData }) => hasData)) {
      for (const ca of retired)
        expect(`${live["tls/truststore.pem"]}${live["quorum-tls/truststore.pem"]}`).not.toContain(ca);
      for (const [folder, serialNumber] of revoked)
        for (const list of live[`${folder}/crl.pem`]!.split(/(?=-----BEGIN)/))
          expect(revokedSerialNumbers(list)).toContain(serialNumber);
    }
  }
  const inAnyOrder = (a: string, b: string): [string, string] => (rng.below(2) === 0 ? [a, b] : [b, a]);
  const currentCas = (): string[] =>
    Object.keys(CAS).map((source) => read(`ensemble/${source}/authority/certificate.pem`));

  // Before each job, `outdated` is a copy of `ensemble`.
  const jobs = Object.entries({
    async "both change a setting"() {
      set("ensemble", "maxClientCnxns=7");
      await apply("ensemble");
      set("outdated", "snapCount=7000");
      await expectStop("outdated", "maxClientCnxns=7");
      await apply("outdated", "--edits keep");
      copy("outdated", "ensemble");
    },
    async "change a setting while a voter is down"() {
      const host = site.members[rng.below(3)]!;
      host.isUp = false;
      set("ensemble", "globalOutstandingLimit=700");
      expect(await site.menagerie("ensemble", `apply --yes --skip ${host.id} --timeout 1`, 1)).toContain(
        "no quorum without",
      );
      await apply("ensemble");
    },
    async "revoke a client and a member, and renew in every copy"() {
      await site.menagerie("ensemble", "certs client app");
      for (const directory of ["outdated", "idle"]) copy("ensemble", directory);
      const host = site.members[rng.below(3)]!;
      const before = host.live;
      await site.menagerie("ensemble", `certs revoke app ${host.name}`);
      for (const source of Object.keys(CAS))
        rmSync(site.path(`ensemble/${source}/${host.name}`), { recursive: true });
      await apply("ensemble");
      for (const folder of Object.values(CAS))
        revoked.push([folder, certificatesIn(before[`${folder}/keystore.pem`])[0]!.serialNumber]);
      const publicKey = () => certificatesIn(host.live["quorum-tls/keystore.pem"])[0]!.publicKey;
      const replacement = publicKey();
      await quietly("idle");
      for (const directory of inAnyOrder("outdated", "ensemble")) {
        const names = directory === "outdated" ? `app ${host.name}` : host.name;
        // Renewing the CAs renews every certificate.
        await site.menagerie(directory, `certs renew ${rng.below(2) === 0 ? "authority" : names}`);
        const isAdmitted = () => site.admits("tls", read(`${directory}/certs/app/keystore.pem`));
        expect(isAdmitted(), "the revoked client is admitted before the run").toBe(false);
        await quietly(directory);
        expect(isAdmitted(), "the revoked client is admitted").toBe(false);
        expect(publicKey().equals(replacement), "the member has its new key").toBe(true);
      }
      await quietly("ensemble");
    },
    async "commit, pull and revert"() {
      const applied = () =>
        site.members.map(({ live }) => /^maxSessionTimeout=(.*)/m.exec(live["zoo.cfg"]!)?.[1]);
      git(site.path("ensemble"), "init");
      commitAll(site.path("ensemble"));
      copy("ensemble", "outdated");
      for (const value of [`${50_000 + rng.below(1000)}`, undefined]) {
        const [author, other] = inAnyOrder("ensemble", "outdated");
        if (value === undefined) git(site.path(author), "revert", "--no-edit", "HEAD");
        else {
          appendFileSync(site.path(`${author}/zoo.cfg`), `maxSessionTimeout=${value}\n`);
          commitAll(site.path(author));
          // This copy has pulled the setting, but has never applied it.
          copy(author, "idle");
        }
        await apply(author);
        if (value === undefined)
          for (const flags of ["", "--edits keep"]) await expectStop("idle", "git pull", flags);
        git(site.path(other), "pull", "--ff-only", site.path(author));
        if (rng.below(2) === 0) await quietly(other);
        expect(applied()).toEqual([value, value, value]);
      }
      await quietly("ensemble");
    },
    async "replace the CAs"() {
      const first = currentCas();
      const image = site.hosts[2]!.live;
      const issuer = certificatesIn(first[0])[0]!.subject;
      await apply("ensemble", "--replace-cas");
      copy("ensemble", "midway");
      for (const [name, ca] of [
        ["CN=late", issuer],
        ["CN=early", "CN=new"],
      ])
        site.connections.push({
          x509_identity: name,
          x509_issuer: ca,
          remote_socket_address: "192.0.2.9:1",
        });
      expect((await quietly("ensemble", "--retire-cas --dry-run")).match(/CN=.* still uses/g)).toEqual([
        "CN=late at 192.0.2.9 still uses",
      ]);
      await apply("ensemble", "--retire-cas");
      retired.push(...first);
      site.hosts[1] = new FakeHost(2);
      await quietly("midway", "--skip 3");
      expectSecure();
      await expectStop("outdated", "the CAs of another directory", "--edits discard");
      if (where === "every") {
        site.hosts[2]!.live = image;
        await quietly("ensemble", "--edits keep");
        expectSecure();
      }
      const second = currentCas();
      await quietly("outdated", "--replace-cas --retire-cas");
      retired.push(...second);
      copy("outdated", "ensemble");
    },
    async "rebuild a host"() {
      const at = rng.below(3);
      site.hosts[at] = new FakeHost(at + 1);
      await apply("outdated");
    },
    async "rehearse a restore"() {
      const staging = site.hosts[3]!;
      copy("ensemble/zoo.cfg", "staging/zoo.cfg");
      // With an odd seed, the operator forgets to give the copy a location of its own.
      await site.menagerie("staging", `init ${staging.name}${seed % 2 === 0 ? " --backup-to /staging" : ""}`);
      await apply("staging", `--recreate backup --from ${BACKUPS}`);
      expect(site.data.get(staging)).toEqual(written);
      await site.write(staging, 1000);
      const time = await site.write(staging, 1001);
      await expect(
        site.restore({}, undefined, BACKUPS, time),
        "a restore of a time that only the copy has",
      ).rejects.toThrow(seed % 2 === 0 ? "No backup" : "--branch");
      await site.menagerie("outdated", `init --add ${staging.name}`);
      await expectStop("outdated", "belongs to another ensemble", "--edits discard");
    },
    async "lose the data and the directory"() {
      if (where === "one") return;
      const lost = currentCas();
      for (const host of site.members) host.hasData = host.isUp = false;
      rmSync(site.path("ensemble"), { recursive: true });
      await site.menagerie(
        "ensemble",
        `init ${site.members.map(({ name }) => name).join(" ")} --backup-to ${BACKUPS}`,
      );
      await expectStop("ensemble", "--recreate backup", "--replace-cas");
      await quietly("ensemble", "--replace-cas --retire-cas --recreate backup --branch main");
      retired.push(...lost);
    },
    async "lose everything"() {
      for (const at of [0, 1, 2]) site.hosts[at] = new FakeHost(at + 1);
      await expectStop("outdated", "--recreate backup");
      await apply("ensemble", "--recreate backup --branch main");
    },
  }).filter(([name]) => !(name.startsWith("commit") && lacksGit()));
  const order: typeof jobs = [["install", () => apply("ensemble")]];
  while (jobs.length > 0) order.push(...jobs.splice(rng.below(jobs.length), 1));
  for (const [name, job] of order) {
    copy("ensemble", "outdated");
    await job();
    expectSecure();
    for (const host of site.members) {
      expect([host.isUp, host.old, site.data.get(host)], name).toEqual([true, undefined, written]);
      expect(host.live["zoo.cfg"]!.split("\n"), name).toEqual(expect.arrayContaining(settings));
    }
    const leader = site.hosts[0]!;
    await site.write(leader, written.push(written.length + 1));
    expect(await site.restore(leader.live, leader.name), name).toEqual(written);
  }
}

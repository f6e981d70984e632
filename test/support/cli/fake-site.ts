import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { ChangingSource } from "../../../sim/backup/changing-source.ts";
import { BackupArchive } from "../../../src/backup/backup-archive.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { takeBackup } from "../../../src/backup/take-backup.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { pauseTimer, performance } from "../../../src/base/real-time.ts";
import type { PointInTime } from "../../../src/history/point-in-time.ts";
import { membershipIn, type ServerReport } from "../../../src/monitor/server-state.ts";
import { Deployment } from "../../../src/tools/apply/deployment.ts";
import type { HostFiles } from "../../../src/tools/apply/directory/ensemble-files.ts";
import { HostShell } from "../../../src/tools/apply/host-shell.ts";
import { settingsAmong } from "../../../src/tools/apply/host-state.ts";
import { HostUnreachableError } from "../../../src/tools/apply/shell-session.ts";
import { certificatesIn } from "../../../src/tools/certs/certified.ts";
import { RolloutLock } from "../../../src/tools/rollout/rollout-lock.ts";
import { RevocationList, revocationCode } from "../../../src/transport/tls/revocation-status.ts";
import { pemBlocks } from "../../../src/transport/tls/stores/pem.ts";
import { newDisk } from "../data/storage.ts";
import { confineToOwnPorts } from "../own-ports.ts";
import { temporaryDirectory } from "../servers/test-server.ts";
import { FakeHost, initialise } from "./fake-hosts.ts";
import { runMenagerie } from "./run-menagerie.ts";

const CHANGING_STEPS = ["record", "certificates", "install", "commit"];

/**
 * Four hosts in memory and in virtual time, of which the directory `ensemble` has three. Unlike in `fakeHosts`, the
 * certificates, the loop of `rollout` and the backups are real. A server's data is the list of its writes' seeds.
 */
export class FakeSite {
  readonly hosts = [1, 2, 3, 4].map((id) => new FakeHost(id));
  readonly data = new Map<FakeHost, number[]>();
  /** The steps that have changed a host. */
  readonly steps: string[] = [];
  /** What the admin command `connections` lists. */
  readonly connections: object[] = [];
  /** Called after each such step. With true, the run reaches no host any more, as if it had been killed. */
  afterStep = (_step: string, _host: FakeHost): boolean => false;
  readonly #root = temporaryDirectory("site");
  readonly #disk = newDisk();
  readonly #rng = createPrng(1);
  readonly #dataByDigest = new Map<bigint, number[]>();
  #isKilled = false;

  static async start(): Promise<FakeSite> {
    const site = new FakeSite();
    onTestFinished(confineToOwnPorts());
    onTestFinished(() => {
      vi.restoreAllMocks();
      rmSync(site.#root, { recursive: true });
    });
    await initialise(site.path("ensemble"), site.members);
    let nowMs = 0;
    vi.spyOn(performance, "now").mockImplementation(() => nowMs);
    vi.spyOn(pauseTimer, "start").mockImplementation((resume, ms) => {
      nowMs += ms;
      resume();
    });
    const named = (name: string): FakeHost => site.hosts.find((host) => host.name === name)!;
    vi.spyOn(RolloutLock.prototype, "acquire").mockResolvedValue(undefined);
    vi.spyOn(HostShell.prototype, "run").mockImplementation((name, files, [step]) =>
      site.#run(named(name), step!, files),
    );
    vi.spyOn(Deployment.prototype, "adminCommand").mockImplementation(async () =>
      JSON.stringify({ connections: [], secure_connections: site.connections }),
    );
    vi.spyOn(Deployment.prototype, "poolOf").mockImplementation((some) => ({
      read: async () =>
        some.map(({ id, name }) => {
          // The server of another ensemble rejects the administrator's certificate.
          const isForeign = id === 4;
          return site.#report(isForeign ? new FakeHost(id) : named(name), id);
        }),
      probe: async () => {},
    }));
    return site;
  }

  get members(): FakeHost[] {
    return this.hosts.slice(0, 3);
  }

  path(name: string): string {
    return join(this.#root, name);
  }

  /** Runs a command line on a directory, and resolves with its output. */
  async menagerie(directory: string, line: string, expected = 0): Promise<string> {
    this.#isKilled = false;
    const { code, out, err } = await runMenagerie([...line.split(" "), "--dir", this.path(directory)]);
    if (!this.#isKilled) expect(code, out + err).toBe(expected);
    return out + err;
  }

  /** Whether any member accepts the certificate of a key store. */
  admits(folder: string, keyStore: string): boolean {
    const certificate = certificatesIn(keyStore)[0]!;
    return this.members.some(({ live }) => {
      const ca = certificatesIn(live[`${folder}/truststore.pem`]).find(({ publicKey }) =>
        certificate.verify(publicKey),
      );
      const lists = pemBlocks(live[`${folder}/crl.pem`]!, "X509 CRL").map((pem) => new RevocationList(pem));
      return revocationCode(certificate, ca, lists, Date.now()) === undefined;
    });
  }

  /** Commits a write in the ensemble of a host, and takes its scheduled backup. Resolves with its time. */
  async write(host: FakeHost, seed: number): Promise<PointInTime> {
    const seeds = [...this.data.get(host)!, seed];
    const peers = this.#peersOf(host);
    for (const peer of peers) this.data.set(peer, seeds);
    const source = new ChangingSource(createPrng(1));
    for (const each of seeds) source.write(3, createPrng(each));
    const now = { ...(await source.checkpoint()), servers: peers.map(({ name }) => `${name}:2888`) };
    source.checkpoint = async () => now;
    this.#dataByDigest.set(BigInt(`0x${now.digest}`), seeds);
    await takeBackup(source, this.#archive(host.live), this.#rng, { keepCount: 1 });
    return { timeMs: now.timeMs };
  }

  /** The data of the newest backup that a host has written. */
  async restore(files: HostFiles, branch?: string, location?: string, at?: PointInTime): Promise<number[]> {
    const { database } = await restoreBackup(this.#archive(files, location), at, { branch });
    return this.#dataByDigest.get(BigInt.asUintN(64, database.tree.treeDigest().toBigInt()))!;
  }

  #archive(files: HostFiles, location = settingsAmong(files).get("backup.to")!): BackupArchive {
    return new BackupArchive(directoryStore(this.#disk, location));
  }

  async #run(host: FakeHost, step: string, files: HostFiles): Promise<string[]> {
    if (this.#isKilled) throw new HostUnreachableError("The run was killed.");
    const restarts =
      ["check", "install"].includes(step) &&
      host.live["zoo.cfg"]?.split("\nserver.")[0] !== files["zoo.cfg"]!.split("\nserver.")[0];
    if (step === "install" && restarts && host.isUp)
      expect(this.#peersOf(host), "the voters at a restart").toHaveLength(3);
    if (step === "install" && !host.hasData) {
      const [origin, from, branch] = ["origin", "restore_from", "restore_branch"].map(
        (name) => new RegExp(`^${name}=([\\w/]+)`, "m").exec(files["install.sh"]!)?.[1],
      );
      if (origin === "backup") this.data.set(host, await this.restore(files, branch, from));
      else
        this.data.set(host, origin === "empty" ? [] : this.data.get(this.members.find(({ isUp }) => isUp)!)!);
    }
    const output = host.run(step, files);
    if (CHANGING_STEPS.includes(step)) {
      this.steps.push(`${host.id} ${step}`);
      this.#isKilled = this.afterStep(step, host);
      if (this.#isKilled) throw new HostUnreachableError("The run was killed.");
    }
    return [...output, ...(restarts ? ["fact: restart"] : [])];
  }

  /** The running members of a host's ensemble. */
  #peersOf({ live }: FakeHost): FakeHost[] {
    return this.hosts.filter(({ name, isUp }) => isUp && live["zoo.cfg"]?.includes(`=${name}:`));
  }

  #report(host: FakeHost, serverId: number): ServerReport {
    const peers = this.#peersOf(host);
    const lines = host.live["zoo.cfg"]?.match(/^server\..*/gm) ?? [];
    const names = { serverId, name: host.name, address: host.name };
    if (!host.isUp || peers.length <= lines.length / 2)
      return { ...names, role: host.isUp ? "looking" : "unreachable", numbers: {}, membership: undefined };
    return {
      ...names,
      role: host === peers[0] ? "leader" : "follower",
      zxid: "0x1",
      numbers: { watch_count: 0, synced_followers: peers.length - 1 },
      membership: membershipIn(`${lines.join("\n")}\nversion=1`),
    };
  }
}

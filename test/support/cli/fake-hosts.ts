import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { membershipIn, type ServerReport } from "../../../src/monitor/server-state.ts";
import { Deployment } from "../../../src/tools/apply/deployment.ts";
import { type HostFiles, writeFiles } from "../../../src/tools/apply/directory/ensemble-files.ts";
import { HOST_SCRIPT } from "../../../src/tools/apply/directory/ensemble-plan.ts";
import { savedPlan } from "../../../src/tools/apply/directory/saved-plan.ts";
import { HostCertificates } from "../../../src/tools/apply/host-certificates.ts";
import { HostShell } from "../../../src/tools/apply/host-shell.ts";
import { HostUnreachableError } from "../../../src/tools/apply/shell-session.ts";
import { RollingChange, RolloutStoppedError } from "../../../src/tools/rollout/rolling-change.ts";
import { confineToOwnPorts } from "../own-ports.ts";
import { temporaryDirectory } from "../servers/test-server.ts";
import { runMenagerie } from "./run-menagerie.ts";

/** A host in memory, which answers the steps of the host script. */
export class FakeHost {
  readonly id: number;
  readonly name: string;
  live: Record<string, string> = {};
  applied: HostFiles = {};
  hasData = false;
  isUp = false;
  /** Additional output, by step. */
  readonly output: Record<string, string[]> = {};
  failingStep: string | undefined;
  change: string | undefined;
  /** The files that a revert would bring back. */
  old: HostFiles | undefined;
  #attempted: HostFiles = {};

  constructor(id: number) {
    this.id = id;
    this.name = `zk${id}.invalid`;
  }

  run(step: string, sent: HostFiles): string[] {
    const files = only(sent, (name) => name !== HOST_SCRIPT && !name.startsWith("."));
    if (step === "record") this.change = sent[".change.json"];
    if (step === "install" || step === "certificates") this.old ??= this.live;
    if (step === "certificates") this.live = { ...this.live, ...only(files, (name) => name.includes("/")) };
    if (step === "install") {
      [this.#attempted, this.live] = [only(files, (name) => !name.includes("/")), files];
      this.hasData = this.isUp = true;
    }
    if (step === this.failingStep) throw new HostUnreachableError(`${step} failed on ${this.name}.`);
    if (step === "revert") this.live = { ...(this.old ?? this.live) };
    if (step === "commit" && "zoo.cfg" in this.#attempted) this.applied = this.#attempted;
    if (step === "commit" || step === "revert") [this.old, this.#attempted] = [undefined, {}];
    return [...(step === "show" || step === "lock" ? this.#show() : []), ...(this.output[step] ?? [])];
  }

  #show(): string[] {
    return [
      ...Object.entries({ live: this.live, applied: this.applied, new: this.#attempted }).flatMap(
        ([folder, files]) =>
          Object.entries(files).map(([name, text]) => `file: ${folder}/${name} ${btoa(text)}`),
      ),
      ...(this.change ? [`change: ${btoa(this.change)}`] : []),
      ...(this.hasData ? ["fact: data"] : []),
      ...(this.old ? ["fact: unfinished"] : []),
    ];
  }
}

function only(files: HostFiles, test: (name: string) => boolean): Record<string, string> {
  return Object.fromEntries(Object.entries(files).filter(([name]) => test(name)));
}

let initialFiles: (readonly [name: string, content: Buffer])[] | undefined;

/** Runs `init` only once, because its key stores are expensive. */
export async function initialise(directory: string, hosts: readonly FakeHost[]): Promise<void> {
  mkdirSync(join(directory, "files"), { recursive: true });
  for (const [name, content] of initialFiles ?? []) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  if (initialFiles !== undefined) return;
  await runMenagerie([
    "init",
    ...hosts.map(({ name }) => name),
    "--backup-to",
    "/var/backups/zookeeper",
    "--dir",
    directory,
  ]);
  initialFiles = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => statSync(join(directory, name)).isFile())
    .map((name) => [name, readFileSync(join(directory, name))]);
}

/**
 * A directory of `init` with three empty hosts, for the decisions of `apply`. The host script, the hosts' certificates
 * and the loop of `rollout` are replaced; scenario/ensemble/apply.full.test.ts runs the real ones.
 */
export async function fakeHosts() {
  const directory = temporaryDirectory("apply");
  onTestFinished(confineToOwnPorts());
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(directory, { recursive: true });
  });
  const hosts = [new FakeHost(1), new FakeHost(2), new FakeHost(3)] as const;
  await initialise(directory, hosts);
  const read = (name: string): string => readFileSync(join(directory, name), "latin1");
  const lines = read("zk1.invalid/zoo.cfg").match(/^server\..*/gm)!;
  const membership = membershipIn(`${lines.join("\n")}\nversion=1`);
  const reportOf = ({ id, name, isUp }: FakeHost): ServerReport => ({
    serverId: id,
    name,
    address: name,
    role: isUp ? "follower" : "unreachable",
    membership,
    version: "3.9.4-menagerie-0.1.0",
    numbers: {},
  });
  /** What the last `apply` has changed and awaited, in order. */
  const steps: string[] = [];

  vi.spyOn(HostShell.prototype, "run").mockImplementation(async (name, files, args) => {
    const host = hosts.find((each) => each.name === name)!;
    if (["install", "certificates", "commit", "revert"].includes(args[0]!))
      steps.push([host.id, ...args.filter((each) => !/^--(new-members|run=)/.test(each))].join(" "));
    return host.run(args[0]!, files);
  });
  vi.spyOn(Deployment.prototype, "poolOf").mockImplementation((some) => ({
    read: async () => some.map(({ id }) => reportOf(hosts[id - 1]!)),
    async probe() {},
  }));
  vi.spyOn(HostCertificates.prototype, "next").mockReturnValue({});
  vi.spyOn(HostCertificates.prototype, "editsOf").mockReturnValue([]);
  const rolling = RollingChange.prototype;
  for (const wait of ["until", "awaitHealthy"] as const)
    vi.spyOn(rolling, wait).mockImplementation(async () => {
      steps.push("wait");
      return hosts.map(reportOf);
    });
  vi.spyOn(rolling, "awaitLock").mockImplementation(async () => void steps.push("lock"));
  vi.spyOn(rolling, "run").mockImplementation(async ({ isPending, change }) => {
    for (const report of hosts.map(reportOf)) {
      if (isPending(report)) await Reflect.apply(change, undefined, [report]);
      if (isPending(report)) throw new RolloutStoppedError(`${report.name} would be changed again.`);
    }
    return 0;
  });

  const menagerie = (...args: string[]) => {
    steps.length = 0;
    return runMenagerie([...args, "--dir", directory]);
  };
  const apply = (...flags: string[]) => menagerie("apply", "--yes", "--settle", "0", ...flags);
  return {
    directory,
    hosts,
    steps,
    read,
    menagerie,
    apply,
    write: (name: string, text: string): void => writeFiles(directory, { [name]: text }),
    /** Copies the directory. The returned function puts that copy in its place. */
    copy(): () => void {
      const copy = temporaryDirectory("copy");
      onTestFinished(() => rmSync(copy, { recursive: true }));
      cpSync(directory, copy, { recursive: true });
      return () => {
        rmSync(directory, { recursive: true });
        cpSync(copy, directory, { recursive: true });
      };
    },
    plan: () => savedPlan(directory)!,
    /** Expects `apply` to fail with this message before it changes a host. */
    async expectStop(message: string, ...flags: string[]): Promise<void> {
      const { code, err } = await apply(...flags);
      expect(err).toContain(message);
      expect([code === 0, steps]).toEqual([false, []]);
    },
  };
}

/** The same after the first `apply`. */
export async function installedHosts(): ReturnType<typeof fakeHosts> {
  const ensemble = await fakeHosts();
  expect(await ensemble.apply()).toMatchObject({ code: 0, err: "" });
  return ensemble;
}

import { scaleTimeout } from "../../base/scale-timeout.ts";
import type { Client } from "../../client/client.ts";
import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { bootstrapBlocker, copiedIdentity, entryStep, showsEnsemble } from "../../core/members/join-rules.ts";
import {
  isServingMember,
  type MemberProbe,
  parseProbe,
  UNREACHABLE,
} from "../../core/members/member-status.ts";
import type { SafetyStatus } from "../../core/zab/lineage/safety-status.ts";
import { epochOf, ZXID_ZERO } from "../../protocol/zxid.ts";
import { openDataDirectory } from "../../storage/directory/data-directory.ts";
import { directoryOptionsOf } from "../disk/open-storage.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";
import { type CurrentMembers, readCurrentMembers, submitEdit } from "./ensemble-session.ts";
import { JoinContext, type JoinPorts } from "./join-context.ts";
import { type DiskContents, JoinFiles } from "./join-files.ts";
import { WaitingPorts, type WaitingPortsOptions } from "./waiting-ports.ts";

/** A silent seed delays every attempt by this long. */
const PROBE_MS_MAX = 3000;

/** What a server needs until it is admitted. */
export interface MembershipPorts extends JoinPorts, WaitingPortsOptions {
  /** Ends the wait. */
  readonly signal?: AbortSignal | undefined;
  /** Called once if the server has to wait, when its client ports are open. */
  readonly waiting?: (() => void) | undefined;
}

/**
 * Resolves when a server with `member.seeds` may start, with the settings to start with (decision 50). A member that
 * has its data needs nobody for that. Any other server waits until it has created the ensemble, or is listed in it and
 * has seen it commit a txn. Until then it opens no port for other servers, so it neither votes nor acknowledges.
 *
 * @throws StartRejectedError, DiskError, the system's error if a client port is taken, or ServerFailure if aborted
 */
export async function awaitMembership(config: Config, ports: MembershipPorts): Promise<Config> {
  const directory = await openDataDirectory(directoryOptionsOf(config, ports.disk));
  try {
    const files = new JoinFiles(config, ports.disk, directory);
    const contents = await files.contents();
    await files.writeId();
    const { membersFrom, own } = config.joining!;
    const { membership, lastSeenMembership } = config.ensemble;
    const copy =
      contents === "data" && membersFrom === "members.cfg" ? copiedIdentity(own, membership!) : undefined;
    if (copy !== undefined) {
      const moved = atOwnPorts(config);
      const movedFiles = new JoinFiles(moved, ports.disk, directory);
      return await new MembershipWait(moved, ports, movedFiles, contents, copy).run();
    }
    if (contents !== "data" || membersFrom === "none")
      return await new MembershipWait(config, ports, files, contents).run();
    if (membersFrom === "members.cfg") return config;
    return await files.storeMembers({ committed: membership!, lastSeen: lastSeenMembership });
  } finally {
    await directory.release();
  }
}

/** The client ports of a copy have come from the original's line in the stored members, and must stay free. */
function atOwnPorts(config: Config): Config {
  const { client, secureClient } = config.joining!.own;
  const hostOf = (host: string): string | null => (isAnyAddress(host) ? null : host);
  const plain = client && { address: hostOf(client.host), port: client.port };
  const secure = secureClient && { secureAddress: hostOf(secureClient.host), securePort: secureClient.port };
  return { ...config, clients: { ...config.clients, ...plain, ...secure } };
}

class MembershipWait {
  readonly #context: JoinContext;
  readonly #ports: MembershipPorts;
  readonly #files: JoinFiles;
  readonly #hasData: boolean;
  /** Set if the data is another server's. Only an operator may then list this one. */
  readonly #copy: SafetyStatus | undefined;
  #isNew: boolean;

  constructor(
    config: Config,
    ports: MembershipPorts,
    files: JoinFiles,
    contents: DiskContents,
    copy?: SafetyStatus,
  ) {
    this.#copy = copy;
    this.#context = new JoinContext(config, ports, ports.signal);
    this.#ports = ports;
    this.#files = files;
    this.#hasData = contents === "data" || contents === "snapshots";
    this.#isNew = contents === "nothing";
  }

  async run(): Promise<Config> {
    const context = this.#context;
    const waitingPorts = new WaitingPorts(context.config, this.#ports, () => this.#isNew, this.#copy);
    let closePages: (() => Promise<unknown>) | undefined;
    try {
      if (this.#copy !== undefined) {
        const { openStayOutPages } = await import("./stay-out-pages.ts");
        closePages = await openStayOutPages(context.config, this.#ports, this.#copy);
      }
      await waitingPorts.open();
      this.#ports.waiting?.();
      while (!context.isStopped) {
        const config = await this.#try();
        if (config !== undefined) return config;
        await context.pause();
      }
      throw new ServerFailure(ExitCode.unexpected, "the start was aborted while the server waited to join");
    } finally {
      await Promise.all([waitingPorts.close(), closePages?.()]);
    }
  }

  async #try(): Promise<Config | undefined> {
    if (this.#copy !== undefined) {
      this.#context.explain(
        `it refuses to join because ${this.#copy.detail}. Correct member.address, start with an empty dataDir, move the id ` +
          "here with `menagerie member replace`, or make the copy a new ensemble with `menagerie recover --force-new-cluster`",
      );
    }
    const seeds = await this.#probeSeeds();
    if ([...seeds.values()].some(showsEnsemble)) this.#isNew = false;
    const serving = [...seeds].filter(([, probe]) => isServingMember(probe)).map(([seed]) => seed);
    if (serving.length === 0) return this.#copy === undefined ? await this.#tryToFound(seeds) : undefined;
    const current = await this.#context.attempt(serving, (client) => this.#register(client));
    if (current === undefined) return undefined;
    if (!this.#hasData) await this.#files.awaitLeader(epochOf(current.zxid));
    this.#ports.log.info({}, "this server is listed in the ensemble, and takes its data from the leader");
    return await this.#files.storeMembers({ committed: current.membership, lastSeen: null });
  }

  async #probeSeeds(): Promise<Map<string, MemberProbe>> {
    const context = this.#context;
    const probe = (seed: string): Promise<MemberProbe> =>
      this.#ports.seeds
        .status(
          seed,
          Math.min(context.timeoutMs, scaleTimeout(PROBE_MS_MAX, context.config.sessions.tickTimeMs)),
        )
        .then(parseProbe, (error: NodeJS.ErrnoException) => {
          context.explain(`the seed ${seed} does not answer: ${error.message || error.code}`);
          return UNREACHABLE;
        });
    return new Map(
      await Promise.all(context.joining.seeds.map(async (seed) => [seed, await probe(seed)] as const)),
    );
  }

  /** Resolves with a configuration that lists this server, or undefined if it has to wait. */
  async #register(client: Client): Promise<CurrentMembers | undefined> {
    const current = await readCurrentMembers(client);
    const step = entryStep(this.#context.joining.own, current.membership);
    if (step.kind === "wait") return void this.#context.explain(step.reason);
    if (step.kind !== "edit") return current;
    if (this.#copy !== undefined) return undefined;
    const membership = await submitEdit(client, current.membership, step.edit);
    this.#ports.log.info({}, `this server is ${step.summary}`);
    return { ...current, membership };
  }

  async #tryToFound(seeds: ReadonlyMap<string, MemberProbe>): Promise<Config | undefined> {
    const { own, bootstrapUntilMs } = this.#context.joining;
    const isInTime = bootstrapUntilMs !== null && this.#ports.clock.now().wallMs < bootstrapUntilMs;
    const isPermitted = isInTime || (await this.#files.hasInitializeMarker());
    const blocker = bootstrapBlocker({ id: own.id, isPermitted, isNew: this.#isNew, seeds });
    if (blocker !== undefined) return void this.#context.explain(blocker);
    this.#ports.log.info({}, "every seed is empty: this server creates a new ensemble");
    await this.#files.writeInitializeMarker();
    const servers = [{ ...own, peerType: "participant" } as const];
    const committed = { version: ZXID_ZERO, servers, hierarchy: null };
    return await this.#files.storeMembers({ committed, lastSeen: null });
  }
}

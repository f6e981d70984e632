import type { DiskSpace, OwnProblems } from "../../admin/insights.ts";
import { availableBytes, isNearlyFull } from "../../admin/insights.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import type { NodeRef } from "../../core/tree/tree-types.ts";
import { type Finding, runChecks } from "../../monitor/health/check.ts";
import {
  type Measurement,
  QUOTA_PERCENT,
  RESOURCE_CHECKS,
  warningTimeMs,
} from "../../monitor/health/resource-checks.ts";
import { DAY_MS, HOUR_MS } from "../../monitor/health/units.ts";
import type { Expiry } from "../../transport/tls/expiries.ts";
import type { ServerContext } from "../server-context.ts";
import { repeat } from "../timers.ts";
import { hardQuotaPaths, type QuotaUsage, quotaUsages } from "./quota-gauges.ts";

const INTERVAL_MS = 5000;
/** The disk watch and the memory guard log these conditions as they arise. */
const LOGGED_ELSEWHERE = ["server-disk-nearly-full", "tree-memory-low"];
/** Counting file descriptors blocks in proportion to their number, so many are counted only near the limit. */
const CHEAP_DESCRIPTORS_MAX = 1000;
const GAUGES_READ = /^(backup_|tree_memory_|container_backlog|memory_shortage|recent_connection_wait)/;

const EXPIRY_SUBJECTS: Readonly<Record<Expiry["kind"], string>> = {
  certificate: "The certificate of",
  authority: "The certificate of the CA",
  revocation_list: "A revocation list in",
  client_certificate: "The certificate of the client",
};

interface ResourceContext extends Pick<ServerContext, "config" | "ports" | "metrics"> {
  readonly machine: () => ServerMachine;
  readonly gateway: { readonly size: number };
  /** The part of a path that anybody may see. */
  readonly publicPath: (path: string) => string;
}

/** The log has every name. Other readers see public paths, and clients' subjects only if they have a certificate. */
type Reader = "log" | "authenticated" | "anonymous";

/** Measures what runs out or expires on this server, for its metrics, its log and the tools. */
export class ResourceWatch {
  readonly #context: ResourceContext;
  /** The conditions that were logged: when, with which problems, and whether their end has been logged since. */
  readonly #logged = new Map<
    string,
    { readonly atMs: number; readonly problems: readonly string[]; hasEnded: boolean }
  >();
  #disks: () => readonly DiskSpace[] = () => [];
  #descriptorsMax = 0;

  constructor(context: ResourceContext) {
    this.#context = context;
    const { metrics, machine, ports } = context;
    metrics.registry.registerGauges({
      certificate_expiry_time: () => this.#firstExpiry("certificate"),
      authority_expiry_time: () => this.#firstExpiry("authority"),
      revocation_list_expiry_time: () => this.#firstExpiry("revocation_list"),
      client_certificate_expiry_time: () => this.#firstExpiry("client_certificate"),
      certificate_warning_time: () => this.#firstExpiry("certificate", warningTimeMs),
      authority_warning_time: () => this.#firstExpiry("authority", warningTimeMs),
      revocation_list_warning_time: () => this.#firstExpiry("revocation_list", warningTimeMs),
      client_certificate_warning_time: () => this.#firstExpiry("client_certificate", warningTimeMs),
      tls_reload_failing: () => Number(this.#failedReloads().length > 0),
      fullest_quota_percent: () =>
        quotaUsages(machine().database.tree).reduce((most, each) => Math.max(most, percentOf(each)), 0),
      unenforced_quotas: () => this.#unenforcedQuotas().length,
      child_list_limit_percent: () => Math.max(0, ...this.#childLists().map(([, percent]) => percent)),
      high_sequence_counter: () => machine().database.tree.highSequenceCounter,
      container_backlog: () => machine().overdueContainers,
      memory_shortage: () => Number(ports.workingMemory?.isShort === true),
    });
  }

  /** Logs conditions until the returned function is called. */
  start(disks: () => readonly DiskSpace[]): () => void {
    this.#disks = disks;
    this.#log();
    return repeat(this.#context.ports, INTERVAL_MS, () => this.#log());
  }

  /** @param isAuthenticated whether the caller has presented a certificate */
  problems(isAuthenticated: boolean): OwnProblems {
    const findings = this.#examine(isAuthenticated ? "authenticated" : "anonymous");
    return Object.fromEntries(findings.map(({ id, problems }) => [id, problems]));
  }

  /** A lasting condition is logged daily, and one that recurs or has a new problem at most hourly. */
  #log(): void {
    const { log, clock } = this.#context.ports;
    const nowMs = clock.now().elapsedMs;
    const findings = this.#examine("log").filter(({ id }) => !LOGGED_ELSEWHERE.includes(id));
    for (const { id, level, problems, meaning, fix } of findings) {
      const last = this.#logged.get(id);
      const isKnown = last?.hasEnded === false && problems.every((each) => last.problems.includes(each));
      if (last !== undefined && nowMs - last.atMs < (isKnown ? DAY_MS : HOUR_MS)) continue;
      this.#logged.set(id, { atMs: nowMs, problems, hasEnded: false });
      log[level === "error" ? "error" : "warn"]({ condition: id }, [...problems, meaning, fix].join(" "));
    }
    for (const [id, last] of this.#logged) {
      if (last.hasEnded || findings.some((finding) => finding.id === id)) continue;
      last.hasEnded = true;
      log.info({ condition: id }, `the condition ${id} has cleared`);
    }
  }

  #examine(reader: Reader): Finding[] {
    const { metrics, ports } = this.#context;
    const time = ports.clock.now().wallMs;
    const full = this.#disks().find((each) => isNearlyFull(availableBytes(each), each.total_bytes));
    return runChecks(RESOURCE_CHECKS, {
      time,
      numbers: { ...metrics.registry.gaugeValues(GAUGES_READ), ...this.#descriptors() },
      disk: full && { freeBytes: full.free_bytes, totalBytes: full.total_bytes },
      measurements: {
        ...this.#expiring(time, reader),
        ...this.#znodes(reader),
        tls_reload_failing: this.#failedReloads(),
      },
    });
  }

  #descriptors(): Record<string, number> {
    const { gateway, ports } = this.#context;
    if (gateway.size > CHEAP_DESCRIPTORS_MAX && gateway.size < 0.75 * this.#descriptorsMax) return {};
    const { open = 0, max = 0 } = ports.fileDescriptors() ?? {};
    this.#descriptorsMax = max;
    return { open_file_descriptor_count: open, max_file_descriptor_count: max };
  }

  #znodes(reader: Reader): Record<string, Measurement[]> {
    const { machine, publicPath } = this.#context;
    const { tree } = machine().database;
    const nameOf = (path: string): string => {
      const visible = reader === "log" ? path : publicPath(path);
      return visible === path ? path : `a znode below ${visible}`;
    };
    const named = ([node, value]: [NodeRef, number]): Measurement => ({
      name: nameOf(tree.pathOf(node)),
      value,
    });
    return {
      fullest_quota_percent: quotaUsages(tree)
        .filter((each) => percentOf(each) > QUOTA_PERCENT)
        .map((each) => ({
          name: `${nameOf(each.path)} (${each.used} of ${each.limit} ${each.unit})`,
          value: percentOf(each),
        })),
      unenforced_quotas: this.#unenforcedQuotas().map((path) => ({ name: nameOf(path), value: 1 })),
      child_list_limit_percent: this.#childLists().map(named),
      high_sequence_counter: tree.highCounters().map(named),
    };
  }

  #unenforcedQuotas(): string[] {
    const { config, machine } = this.#context;
    return config.tree.enforcesQuota ? [] : hardQuotaPaths(machine().database.tree);
  }

  #childLists(): [parent: NodeRef, percent: number][] {
    const { config, machine } = this.#context;
    const limit = config.requests.juteMaxBufferBytes;
    return machine()
      .database.tree.largestChildLists(limit / 2)
      .map(([parent, bytes]) => [parent, Math.ceil((100 * bytes) / limit)]);
  }

  #expiring(nowMs: number, reader: Reader): Record<string, Measurement[]> {
    const byGauge: Record<string, Measurement[]> = {};
    const soon = this.#expiries().filter((each) => warningTimeMs(each) < nowMs);
    // Many connections can share one certificate.
    const distinct = new Map(soon.map((each) => [`${each.kind} ${each.endMs} ${each.name}`, each]));
    for (const { kind, name, address, endMs } of [...distinct.values()].sort((a, b) => a.endMs - b.endMs)) {
      const isHidden = kind === "client_certificate" && reader === "anonymous";
      const words = [EXPIRY_SUBJECTS[kind], !isHidden && name, address && `at ${address}`];
      const gauge = `${kind}_expiry_time`;
      byGauge[gauge] ??= [];
      byGauge[gauge].push({ name: words.filter(Boolean).join(" "), value: endMs / 1000 });
    }
    return byGauge;
  }

  #firstExpiry(wanted: Expiry["kind"], timeOf = ({ endMs }: Expiry): number => endMs): number | null {
    let firstMs = Number.POSITIVE_INFINITY;
    for (const each of this.#expiries())
      if (each.kind === wanted && timeOf(each) < firstMs) firstMs = timeOf(each);
    return Number.isFinite(firstMs) ? firstMs / 1000 : null;
  }

  #failedReloads(): Measurement[] {
    return [...(this.#context.ports.tlsEndpoints ?? [])].flatMap(({ failedReload: name }) =>
      name === undefined ? [] : { name, value: 1 },
    );
  }

  #expiries(): Expiry[] {
    return [...(this.#context.ports.tlsEndpoints ?? [])].flatMap((endpoint) => [...endpoint.expiries()]);
  }
}

function percentOf({ used, limit }: QuotaUsage): number {
  return Math.ceil((100 * used) / limit);
}

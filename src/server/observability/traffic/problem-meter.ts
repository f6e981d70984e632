import type { ClientLabel, TrafficProblems, TrafficUsage } from "../../../admin/top-traffic.ts";
import type { Connection, Request } from "../../../core/pipeline/connections/connection.ts";
import { ErrorCode, errorName } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { CostSampler } from "./cost-sampler.ts";
import { coarserPath, identityLabel, pathLabel } from "./request-labels.ts";
import { TimeSlots } from "./time-slots.ts";
import { type UsageRow, UsageTable } from "./usage-table.ts";

/** The problems during one slot of time. */
class Slot {
  readonly codes = new Map<number, number>();
  /** By error code. */
  readonly paths = new Map<string, UsageTable>();
  readonly clients = new UsageTable<ClientLabel & { code: string }>();
  readonly limited = new UsageTable<ClientLabel & { rule: string }>();
}

/** Counts the requests that fail or are limited. Codes are counted exactly, and clients and paths are sampled. */
export class ProblemMeter {
  /** The failed requests since the start, by error code. */
  readonly #totals = new Map<number, number>();
  readonly #slots: TimeSlots<Slot>;
  readonly #depthMax: number;
  // Samplers of their own, so that a rare error is not missed among many good requests.
  readonly #failures = new CostSampler();
  readonly #limits = new CostSampler();

  constructor(slots: number, slotMs: number, depthMax: number) {
    this.#slots = new TimeSlots(slots, slotMs, () => new Slot());
    this.#depthMax = depthMax;
  }

  /** The failed requests since the start, by the name of the error. */
  get totals(): [code: string, count: number][] {
    return [...this.#totals].map(([error, count]) => [nameOf(error), count]);
  }

  failed(request: Request, connection: Connection, error: number, nowMs: number): void {
    // Clients return this as a result, not as an error.
    if (error === ErrorCode.NONODE && request.operation.type === OpCode.exists) return;
    const slot = this.#slots.at(nowMs);
    this.#totals.set(error, (this.#totals.get(error) ?? 0) + 1);
    slot.codes.set(error, (slot.codes.get(error) ?? 0) + 1);
    const weight = this.#failures.weightOf(1, nowMs);
    if (weight === 0) return;
    const code = nameOf(error);
    const client = labelOf(connection);
    const usage = usageOf(weight);
    slot.clients.add(`${code} ${client.address} ${client.identity}`, { code, ...client }, usage);
    const path = pathLabel(request, this.#depthMax);
    if (path === undefined) return;
    slot.paths.getOrInsertComputed(code, () => new UsageTable(coarserPath)).add(path, undefined, usage);
  }

  limited(connection: Connection, rule: string, nowMs: number): void {
    const weight = this.#limits.weightOf(1, nowMs);
    if (weight === 0) return;
    const client = labelOf(connection);
    const key = `${client.address} ${client.identity} ${rule}`;
    this.#slots.at(nowMs).limited.add(key, { ...client, rule }, usageOf(weight));
  }

  /** The rows of all slots of the window. They are not added up. */
  rows(nowMs: number): TrafficProblems {
    const slots = this.#slots.values(nowMs);
    const flat = <Label>({ label, requests }: UsageRow<Label>) => ({
      ...label,
      ...usageOf(Math.round(requests)),
    });
    return {
      errors: slots.flatMap(({ codes }) =>
        [...codes].map(([error, count]) => ({ code: nameOf(error), ...usageOf(count) })),
      ),
      error_paths: slots
        .flatMap(({ paths }) => [...paths])
        .flatMap(([code, { rows }]) =>
          [...rows].map((row) => flat({ ...row, label: { code, path: row.key } })),
        ),
      error_clients: slots.flatMap(({ clients }) => [...clients.rows].map(flat)),
      limited: slots.flatMap(({ limited }) => [...limited.rows].map(flat)),
    };
  }
}

function nameOf(error: number): string {
  return errorName(error) ?? String(error);
}

function labelOf({ peerAddress, ids }: Connection): ClientLabel {
  return { address: peerAddress, identity: identityLabel(ids) };
}

function usageOf(requests: number): TrafficUsage {
  return { requests, bytes: 0, time_ms: 0 };
}

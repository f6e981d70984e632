import type { Checker, Observation } from "../observe/observation.ts";

/**
 * S26: a server can start from its own data after a power failure at any point. A repair must not hide a violation, so
 * only a server whose files the simulator has damaged may report damage. Any server may be in doubt about a torn write.
 */
export class Startable implements Checker {
  readonly name = "startable";
  readonly kinds = ["refused", "damaged", "snapshotDamaged", "logLine"] as const;
  readonly #damaged = new Set<number>();

  see(seen: Observation): string | undefined {
    if (seen.kind === "damaged" || seen.kind === "snapshotDamaged") this.#damaged.add(seen.server);
    if (seen.kind === "logLine" && isCertainDamage(seen.message) && !this.#damaged.has(seen.server))
      return `server ${seen.server} does not start from its own data: ${seen.message}`;
    if (seen.kind !== "refused" || seen.isExpected) return undefined;
    return `server ${seen.server} does not start from its own data: ${seen.reason}`;
  }
}

function isCertainDamage(message: string): boolean {
  return (
    message.startsWith("the data of this server is damaged") &&
    !message.includes("A power failure can cause this")
  );
}

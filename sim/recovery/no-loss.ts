import {
  disksOf,
  missingFrom,
  type RecoveryObservations,
  type RuleViolation,
  readableOn,
} from "./observations.ts";
import { isAcknowledged } from "./timeline.ts";

/**
 * Rule 1: if a running member can read an acknowledged write, the ensemble either serves with that write, or does not
 * serve and logs why. Servers that were serving before that member joined have until the end of the phase to notice it.
 */
export function checkNoLoss(observations: RecoveryObservations, index: number): RuleViolation | undefined {
  const { running, servingBefore, newWrites, services, final, stored, namesFix } =
    observations.phases[index]!;
  const readable = new Set(disksOf(observations, running).flatMap((disk) => readableOn(observations, disk)));
  const required = [...readable].filter((id) => isAcknowledged(id));
  required.push(...newWrites);

  const discarded = missingFrom(stored, required);
  if (discarded.length > 0)
    return { kind: "readable writes are discarded", detail: `no log or snapshot has ${discarded.join(" ")}` };
  const begun = services.filter(({ server }) => !servingBefore.includes(server));
  for (const [kind, judged] of [
    ["serves without readable writes", final],
    ["serves for a while without readable writes", begun],
  ] as const) {
    for (const { server, writes } of judged) {
      const missing = missingFrom(writes, required);
      if (missing.length > 0) return { kind, detail: `server ${server} serves without ${missing.join(" ")}` };
    }
  }
  // Members with db.autocreate=false have their own message, and wait as they do in Apache.
  const canAllVote = observations.disks.every(({ condition }) => condition !== "non-voting");
  if (running.length === observations.disks.length && canAllVote && final.length === 0 && !namesFix)
    return { kind: "stops without naming the fix", detail: "no log line names `menagerie recover`" };
  return undefined;
}

import { selectorOf, type TrafficClient } from "../../src/dashboard/shared/traffic-client.ts";
import { call, failureOf } from "./api.ts";

const BLOCK_MS = 3_600_000;

/** What a click has done, for a notice on the page. */
export interface Outcome {
  readonly tone: "good" | "warn" | "bad";
  readonly text: string;
}

/** A block that waits for its confirmation, with the further clients that it would cover. */
export interface BlockRequest {
  readonly target: TrafficClient;
  readonly others: readonly string[];
}

/**
 * Blocks a row of the Traffic page for an hour. Unless that is a session, it rejects if the block has not been
 * confirmed for all clients that it covers.
 *
 * @param shown the further clients that the operator has agreed to block
 */
export async function addBlock(target: TrafficClient, shown?: readonly string[]): Promise<Outcome> {
  const { session, address, identity } = target;
  const selector = selectorOf(target);
  const { id, warnings } = await call("addRule", {
    rule: `${selector} block`,
    expiresInMs: BLOCK_MS,
    comment: "Blocked from the Traffic page",
    ...(session === undefined && { row: { address, identity }, shown }),
  });
  const text = `Rule ${id} blocks ${selector} for one hour. Administrators are exempt.`;
  return { tone: warnings.length > 0 ? "warn" : "good", text: [text, ...warnings].join(" ") };
}

/** The further clients, if {@link addBlock} has failed for want of a confirmation. */
export function othersIn(error: unknown): string[] | undefined {
  const { code, message } = failureOf(error);
  return code === "UNCONFIRMED" ? message.split("\n").slice(1) : undefined;
}

import type { StreamVerdict } from "./compare.ts";
import type { Stream } from "./stream.ts";

/** Counts what the streams have exercised, so that a generator that reaches too little is noticed. */
export class StreamStats {
  /** Generated requests that got a reply or closed the connection. A multi counts once. */
  requests = 0;
  readonly counts = new Map<string, number>();

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  add(stream: Stream, { recording, allowed, superseded }: StreamVerdict): void {
    this.#count("streams");
    if (superseded.length > 0) this.#count("streams that were rerun on Apache");
    for (const row of allowed) this.#count(`allowed: ${row}`);
    for (const [index, { action, requests }] of stream.entries()) {
      const step = recording[index + 1]!;
      // Requests pipelined after one that closes the connection are never read, so they prove nothing.
      const outcomes = step.received.filter(({ kind }) => kind === "reply" || kind === "closed").length;
      this.requests += Math.min(requests.length, outcomes);
      if (outcomes < requests.length) this.#count("steps with unread requests");
      this.#count(`step: ${action}`);
      for (const received of step.received) {
        if (received.kind === "event") this.#count(`event of type ${received.frame.readInt32BE(16)}`);
        if (received.kind === "reply") this.#addReply(received.request.label, received.frame);
      }
    }
  }

  #addReply(label: string, frame: Buffer): void {
    const operation = /^\w+/.exec(label)![0];
    const error = frame.readInt32BE(12);
    if (error !== 0) this.#count(`error ${error}`);
    // A failed multi has no error in its header. Its first result has type -1 and is not the end marker.
    else if (operation === "multi" && frame.readInt32BE(16) === -1 && frame[20] === 0)
      this.#count("error in a multi");
    else this.#count(`succeeded: ${operation}`);
  }

  toString(): string {
    return [...this.counts.keys()]
      .sort()
      .map((name) => `${String(this.counts.get(name)).padStart(9)}  ${name}`)
      .join("\n");
  }
}

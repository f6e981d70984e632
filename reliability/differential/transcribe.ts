import {
  derivedPassword,
  describeFrame,
  describeHandshake,
  type Names,
} from "../../test/support/wire/replies.ts";
import type { Received } from "./recording-connection.ts";
import type { RecordedStep, StreamRecording } from "./run-stream.ts";

/**
 * Symbolic names for the zxids, times and session ids of one recording. They are equal on servers that behave alike.
 */
class RecordingNames implements Names {
  readonly #recording: StreamRecording;
  readonly #times = new Map<bigint, bigint>();
  readonly #sessions: bigint[];

  constructor(recording: StreamRecording) {
    this.#recording = recording;
    this.#sessions = recording.flatMap(({ received }) =>
      received.flatMap((each) => (each.kind === "handshake" ? [each.frame.readBigInt64BE(8)] : [])),
    );
  }

  zxid(value: bigint): string {
    return value <= 0n ? String(value) : `+${value - this.#recording[0]!.lastZxid}`;
  }

  /** A time is correct if it lies within the step that created its txn, and is the same wherever that txn appears. */
  time(value: bigint, zxid: bigint): string {
    if (!this.#times.has(zxid)) {
      const step = this.stepOf(zxid);
      if (step !== undefined && value >= step.startMs && value <= step.endMs) this.#times.set(zxid, value);
    }
    return this.#times.get(zxid) === value ? "=ok" : `=wrong(${value})`;
  }

  session(value: bigint): string {
    const index = this.#sessions.indexOf(value);
    return index < 0 ? String(value) : `session${index}`;
  }

  stepOf(zxid: bigint): RecordedStep | undefined {
    return this.#recording.find(({ lastZxid }) => zxid <= lastZxid);
  }
}

function describe(received: Received, names: Names): string {
  switch (received.kind) {
    case "closed":
      return "connection closed";
    case "handshake":
      return describeHandshake(received.frame, names, (id, password) => derivedPassword(id).equals(password));
    case "event":
      return describeFrame(received.frame, () => 0, names);
    case "reply":
      return `${received.request.label} -> ${describeFrame(received.frame, () => received.request.op, names)}`;
  }
}

/** The zxid of an event that the end of a session has caused; undefined for anything else. */
function sessionEndOf(received: Received | undefined, names: RecordingNames): bigint | undefined {
  if (received?.kind !== "event") return undefined;
  const zxid = received.frame.readBigInt64BE(4);
  const action = names.stepOf(zxid)?.action;
  return action === "closes its session" || action === "lets its session expire" ? zxid : undefined;
}

/** One line for each thing received. Only the events of a session's end are sorted: Apache sends them in hash order. */
function transcribeStep({ received, lastZxid }: RecordedStep, names: RecordingNames): string[] {
  const lines: string[] = [];
  const unordered: string[] = [];
  for (const [index, each] of received.entries()) {
    unordered.push(describe(each, names));
    const zxid = sessionEndOf(each, names);
    if (zxid === undefined || zxid !== sessionEndOf(received[index + 1], names))
      lines.push(...unordered.splice(0).sort());
  }
  return [...lines, `the step ends at zxid ${names.zxid(lastZxid)}`];
}

/** Turns a recording into lines of text, grouped by step, that can be compared between servers. */
export function transcribe(recording: StreamRecording): string[][] {
  const names = new RecordingNames(recording);
  return recording.map((step) => transcribeStep(step, names));
}

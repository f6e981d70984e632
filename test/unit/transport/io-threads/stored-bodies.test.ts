import { expect, test } from "vitest";
import { Command } from "../../../../src/transport/io-threads/channel.ts";
import { ReceivedBodies, SentBodies } from "../../../../src/transport/io-threads/stored-bodies.ts";
import { frame } from "../../../support/clients/wire-client.ts";
import { newChannel } from "../../../support/transport/transport-parts.ts";

/** Each letter writes a body that differs from the others in its last byte, and a dot trims the slots. */
test.each([
  ["abcdabcd", "abcd"],
  ["abcdaeab", "abcdeb"],
  ["ab.a.b", "ab"],
  ["ab..ba..a", "abbaa"],
])("the replies %s arrive intact, and %s cross to the thread", (steps, expected) => {
  const received = new ReceivedBodies();
  let crossed = "";
  let output: Buffer = Buffer.alloc(0);
  const send = (command: number, id: number, bytes: Uint8Array = Buffer.alloc(0)): void => {
    const payload = Buffer.from(bytes);
    if (command === Command.writeStored) output = received.framesOf(payload);
    else {
      received.store(id, payload);
      crossed += payload.subarray(-1).toString();
    }
  };
  const sent = new SentBodies(newChannel({ send }));
  for (const [at, step] of [...steps].entries()) {
    if (step === ".") {
      sent.trim();
      continue;
    }
    const bodies = [Buffer.alloc(at * 60, at), Buffer.from(step.padStart(4000)), Buffer.alloc(at, at)];
    const frames = Buffer.concat(bodies.map((body) => frame(body)));
    sent.write(at, frames);
    expect(output.equals(frames)).toBe(true);
  }
  expect(crossed).toBe(expected);
});

import { once } from "node:events";
import { connect } from "node:net";
import { afterEach, describe, expect, it, vi } from "vitest";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";
import { frame, WireClient } from "../../../support/clients/wire-client.ts";
import { ChangeNotifier } from "../../../support/data/changes.ts";

import { listen, stopListeners } from "../../../support/transport/recorded-listener.ts";

afterEach(stopListeners);

describe.runIf(process.platform !== "win32")("a connection that waits for the end of its burst", () => {
  /** Connects a client to a listener whose turns end only in `endBurst`, as those of a paused test server do. */
  async function waiting(options: Parameters<typeof listen>[0] = {}) {
    const turns: (() => void)[] = [];
    const changes = new ChangeNotifier();
    const soon = (callback: () => void): void => {
      turns.push(callback);
      changes.note();
    };
    const listening = await listen({ ...options, timer: { soon, after: () => () => {} } });
    const client = await WireClient.open(listening.port);
    await changes.until(() => turns.length > 0);
    const endBurst = (): void => {
      while (turns.length > 0) turns.shift()!();
    };
    return { ...listening, client, endBurst };
  }

  it("is closed by a server that fails", async () => {
    const { recorder, listener, client, endBurst } = await waiting();
    for (const connection of recorder.connections) connection.destroy();
    await listener.stop();
    endBurst();
    expect(recorder.connections.map(({ isOpen }) => isOpen)).toEqual([false]);
    await client.closed;
  });

  it("is not read by a server that shuts down", async () => {
    const { recorder, listener, endBurst } = await waiting();
    for (const connection of recorder.connections) connection.pauseReading();
    await listener.stop();
    endBurst();
    expect(recorder.connections.map(({ isReading }) => isReading)).toEqual([false]);
  });

  it("counts against the limits immediately, and is read afterwards", async () => {
    const { recorder, listener, port, client, endBurst } = await waiting({ totalMax: 1 });
    expect(listener.connectionCount).toBe(1);
    client.send(frame(Buffer.from("early")));
    await once(connect(port, "127.0.0.1").resume(), "error");
    expect([recorder.rejectedCount, recorder.frames]).toEqual([1, []]);
    endBurst();
    await recorder.until(() => recorder.frames.length === 1);
  });
});

describe("while connections wait for their admission", () => {
  it("the handshake of a client that has closed its connection is dropped", async () => {
    const turns = [] as (() => void)[];
    const waits = [] as boolean[];
    const timer = { soon: (callback: () => void) => turns.push(callback), after: () => () => {} };
    const admission = new ConnectionAdmission(timer, (_, isAbandoned) => waits.push(isAbandoned));
    const { recorder, port } = await listen({ admission });
    connect(port, "127.0.0.1").end(frame(Buffer.from("late")));
    await recorder.until(() => recorder.closedCount === 1);
    while (turns.length > 0) turns.shift()!();
    expect([recorder.frames, waits]).toEqual([[], [true]]);
  });

  it("a client that has logged in is read once in each round", async () => {
    const paused: (() => void)[] = [];
    const admission = new ConnectionAdmission({ soon: setImmediate, after: () => () => {} });
    Object.defineProperty(admission, "round", {
      value: { atEnd: (resume: () => void) => paused.push(resume) },
    });
    const accepted = vi.spyOn(admission, "accepted");
    const { recorder, port } = await listen({ admission });
    const client = await WireClient.open(port);
    for (let count = 1; count <= 7; count++) {
      client.send(frame(Buffer.from("step")));
      await recorder.until(() => recorder.frames.length === count);
      recorder.connections[0]!.send(frame(Buffer.from("reply")));
    }
    expect([accepted.mock.calls.length, paused.length, recorder.connections[0]!.isReading]).toEqual([
      1,
      1,
      false,
    ]);
    client.send(frame(Buffer.from("next")));
    paused[0]!();
    await recorder.until(() => recorder.frames.includes("next"));
  });
});

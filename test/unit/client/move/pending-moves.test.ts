import { afterEach, expect, test, vi } from "vitest";
import type { MoverReady } from "../../../../src/client/move/mover-io.ts";
import { MovingLink } from "../../../../src/client/move/moving-link.ts";
import { SessionMover } from "../../../../src/client/move/session-mover.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { HeldCalls } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";

afterEach(() => void vi.restoreAllMocks());

const [A, B] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
];
const BYTES = Buffer.of(0);

/** A link to A. The test makes the decisions of its mover. */
function start() {
  const [ports, timer, logins] = [new ManualPorts(), new ManualTimer(), new HeldCalls()];
  const mover = SessionMover.prototype;
  vi.spyOn(mover, "nextDeadline", "get").mockReturnValue(1000);
  vi.spyOn(mover, "keepsPrevious", "get").mockImplementation(() => ports.dialed.length > 0);
  vi.spyOn(mover, "fromApplication").mockReturnValue();
  const fromServer = vi.spyOn(mover, "fromServer").mockReturnValue();
  const loginStepped = vi.spyOn(mover, "loginStepped").mockReturnValue();
  const takeReady = vi.spyOn(mover, "takeReady");
  const handler = { opened() {}, received: vi.fn(), closed: vi.fn() };
  const link = new MovingLink(
    {
      server: A,
      servers: () => [A, B],
      requestBytesMax: 1000,
      replyBytesMax: 1000,
      watchBytesMax: 1000,
      login: {
        kind: "lent",
        start: () => ({ step: () => logins.call().then(() => ({ kind: "done" })), close() {} }),
      },
    },
    { clock: ports.clock, timer, dial: ports.dial.bind(ports) },
    handler,
  );
  const decide = (ready: Partial<MoverReady>): void => {
    takeReady.mockReturnValueOnce({
      toServer: [],
      toApplication: [],
      failed: undefined,
      hangsUp: false,
      dial: undefined,
      probes: undefined,
      login: undefined,
      moved: undefined,
      ended: undefined,
      ...ready,
    });
    link.write(BYTES);
  };
  return { link, decide, handler, links: ports.dialed, timer, logins, fromServer, loginStepped };
}

test("a late login token for a server that was given up is not used for the next one", async () => {
  const { decide, logins, loginStepped } = start();
  decide({ dial: B, login: { kind: "start", host: "b" } });
  decide({ hangsUp: true, dial: A, login: { kind: "start", host: "a" } });
  await logins.resolve(0);
  expect(loginStepped).not.toHaveBeenCalled();
  await logins.resolve(1);
  expect(loginStepped).toHaveBeenCalledOnce();
});

test("late bytes of the previous server do not mix with those of the next", () => {
  const { decide, links, fromServer } = start();
  decide({ dial: B });
  links[0]!.handler.received(Buffer.from("late"));
  links[1]!.handler.received(BYTES);
  expect(fromServer.mock.calls.map(([bytes]) => bytes)).toEqual([BYTES]);
});

test("a close during a move ends both connections, the probes and the timer", () => {
  const { link, decide, links, timer } = start();
  decide({ dial: B, probes: { servers: [A, B], only: B, endsMs: 1000 } });
  expect([timer.count, ...links.map(({ isClosed }) => isClosed)]).toEqual([1, false, false, false]);
  link.close();
  expect([timer.count, ...links.map(({ isClosed }) => isClosed)]).toEqual([0, true, true, true]);
});

test("an application that closes the link at a reply hears nothing more from it", () => {
  const { link, decide, handler } = start();
  handler.received.mockImplementation(() => link.close());
  decide({ toApplication: [BYTES, BYTES], ended: { kind: "lost", message: "" } });
  expect(handler.received).toHaveBeenCalledOnce();
  expect(handler.closed).not.toHaveBeenCalled();
});

test("replies that a write from a callback causes follow those that came first", () => {
  const { decide, handler } = start();
  handler.received.mockImplementationOnce(() => decide({ toApplication: [Buffer.of(3)] }));
  decide({ toApplication: [Buffer.of(1), Buffer.of(2)] });
  expect(handler.received.mock.calls.map(([bytes]) => bytes[0])).toEqual([1, 2, 3]);
});

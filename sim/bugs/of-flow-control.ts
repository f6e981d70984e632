import { Connections } from "../../src/core/pipeline/connections/connections.ts";
import type { ClientActivity } from "../../src/core/pipeline/flow/client-activity.ts";
import { Inboxes } from "../../src/core/pipeline/flow/inboxes.ts";
import { Liveness } from "../../src/core/pipeline/flow/liveness.ts";
import { Respond } from "../../src/core/pipeline/stages/respond.ts";
import { ClientConnection } from "../../src/transport/client-port/client-connection.ts";
import type { KnownBug } from "./known-bug.ts";

type Undo = () => void;

function replace<T, Name extends keyof T>(
  prototype: T,
  name: Name,
  wrap: (original: T[Name]) => T[Name],
): Undo {
  const original = prototype[name];
  prototype[name] = wrap(original);
  return () => {
    prototype[name] = original;
  };
}

function all(...undos: Undo[]): Undo {
  return () => {
    for (const undo of undos) undo();
  };
}

/** Requests behind a handshake outlive their connection, like those of an established session. */
const runsAbandoned = (): Undo => replace(Inboxes.prototype, "isEarly", () => () => false);

/** Nothing keeps a session alive while its output is full. */
const ignoresDelayedClients = (): Undo =>
  all(
    replace(
      Liveness.prototype,
      "heard",
      (heard) =>
        function (this: Liveness, connection, frame) {
          if (!connection.flow.awaitsHost) heard.call(this, connection, frame);
        },
    ),
    replace(Liveness.prototype, "outputChecked", () => () => {}),
  );

/** A write that the fence has rejected gets its error, and the connection stays. */
const keepsFenced = (): Undo =>
  replace(
    Respond.prototype,
    "take",
    (take) =>
      function (this: Respond, request) {
        if (request.session !== null && request.connection !== null)
          Object.assign(request.session, { hasWrittenElsewhere: false, connectionOrder: "unknown" });
        take.call(this, request);
      },
  );

const takesOutputForLife = (): Undo =>
  replace(
    Liveness.prototype,
    "outputChecked",
    (checked) =>
      function (this: Liveness, connection, status) {
        checked.call(this, connection, { ...status, isMoving: true });
      },
  );

/** The checks of a client's output do not see this part of its activity. */
const overlooks = (activity: Partial<ClientActivity>): Undo =>
  replace(
    Liveness.prototype,
    "outputChecked",
    (checked) =>
      function (this: Liveness, connection, status) {
        Object.assign(connection.activity, activity);
        checked.call(this, connection, status);
      },
  );

const COMMON = { source: "flow control", mode: "congested" } as const;

/** Bugs that need a delayed connection. */
export const BUGS_OF_FLOW_CONTROL: readonly KnownBug[] = [
  { ...COMMON, name: "abandoned-write-runs", detectedBy: ["request-order"], seed: 6, patch: runsAbandoned },
  {
    ...COMMON,
    name: "full-output-hides-pings",
    detectedBy: ["locks"],
    seed: 6,
    patch: ignoresDelayedClients,
  },
  {
    ...COMMON,
    name: "fenced-connection-stays",
    detectedBy: ["fenced-connection"],
    seed: 34,
    hiddenFrom: "request-order",
    patch: () => all(runsAbandoned(), keepsFenced()),
  },
  {
    ...COMMON,
    name: "output-outlives-session",
    detectedBy: ["locks"],
    seed: 1,
    patch: () => replace(Connections.prototype, "graceOf", () => () => Number.POSITIVE_INFINITY),
  },
  {
    ...COMMON,
    name: "output-keeps-dead-client",
    detectedBy: ["late-expiry"],
    seed: 6,
    patch: takesOutputForLife,
  },
  {
    ...COMMON,
    name: "both-directions-block",
    detectedBy: ["steady"],
    seed: 14,
    patch: () => replace(ClientConnection.prototype, "extendOutput", () => () => {}),
  },
  {
    ...COMMON,
    name: "events-keep-frozen-watcher",
    detectedBy: ["late-expiry"],
    seed: 3,
    patch: () => overlooks({ eventBytes: 0 }),
  },
  {
    ...COMMON,
    name: "one-ping-ends-pipeline",
    detectedBy: ["steady"],
    seed: 4,
    patch: () => overlooks({ hasNewReply: false }),
  },
  {
    ...COMMON,
    name: "close-drops-replies",
    detectedBy: ["liveness"],
    seed: 1,
    patch: () => replace(ClientConnection.prototype, "linger", () => ClientConnection.prototype.close),
  },
];

import { CleanUp } from "../checkers/clean-up.ts";
import { ClientOrder } from "../checkers/clients/client-order.ts";
import { FencedConnection } from "../checkers/clients/fenced-connection.ts";
import { LateExpiry } from "../checkers/clients/late-expiry.ts";
import { LocalSessions } from "../checkers/clients/local-sessions.ts";
import { Logins } from "../checkers/clients/logins.ts";
import { Phantoms } from "../checkers/clients/phantoms.ts";
import { ReadOnly } from "../checkers/clients/read-only.ts";
import { Steady } from "../checkers/steady.ts";
import type { Checker } from "../observe/observation.ts";
import type { Mode } from "./mode.ts";

/** Creates the checkers for the properties that depend on the mode. */
export function modeCheckers({ name, sessions }: Mode): Checker[] {
  return [
    new ReadOnly(),
    new LocalSessions(sessions),
    new ClientOrder(),
    new Steady(),
    new Phantoms(),
    ...(name === "lifetimes" ? [new CleanUp()] : []),
    ...(name === "sasl" ? [new Logins()] : []),
    ...(name === "congested" ? [new LateExpiry(), new FencedConnection()] : []),
  ];
}

import { ClientOrder } from "../checkers/client-order.ts";
import { LocalSessions } from "../checkers/local-sessions.ts";
import { Logins } from "../checkers/logins.ts";
import { Phantoms } from "../checkers/phantoms.ts";
import { ReadOnly } from "../checkers/read-only.ts";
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
    ...(name === "sasl" ? [new Logins()] : []),
  ];
}

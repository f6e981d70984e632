import { CLIENT_WITH_WRONG_PASSWORD } from "../../features/sasl.ts";
import type { Checker, Observation } from "../../observe/observation.ts";

/**
 * quorum-protocol 1.8: a server with a wrong password fails every login, so it sends neither notifications nor quorum
 * packets, including repair messages. A client with a wrong password can neither read nor write.
 */
export class Logins implements Checker {
  readonly name = "logins";
  readonly kinds = ["sent", "voted", "password", "acknowledged", "watched", "read"] as const;
  #lockedOut: number | undefined;

  see(seen: Observation): string | undefined {
    switch (seen.kind) {
      case "password":
        this.#lockedOut = seen.isRight ? undefined : seen.server;
        return undefined;
      case "voted":
        return this.#hasSentRequest(seen.from);
      case "sent":
        return this.#hasSentRequest(seen.isFromLeader ? seen.link.leader : seen.link.learner);
      case "acknowledged":
      case "read":
      case "watched":
        return seen.client === CLIENT_WITH_WRONG_PASSWORD
          ? "a client with a wrong password is served"
          : undefined;
      default:
        return undefined;
    }
  }

  #hasSentRequest(server: number): string | undefined {
    return server === this.#lockedOut ? `server ${server} is admitted with a wrong password` : undefined;
  }
}

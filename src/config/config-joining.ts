import type { ServerSpec } from "../core/quorum/membership.ts";
import type { ValuesOf } from "./option.ts";
import type { joiningOptions } from "./schema/joining-options.ts";

/** The settings of a server that joins by itself. */
export interface JoiningConfig
  extends Pick<ValuesOf<typeof joiningOptions>, "seeds" | "bootstrapUntilMs" | "authFile" | "authScheme"> {
  /** This server's line, with the role that it wants. */
  readonly own: ServerSpec;
  readonly usesTls: boolean;
  /** The absolute path of `members.cfg`. */
  readonly membersFile: string;
  /** The origin of `ensemble.membership`. With `none`, that lists only this server, and must not be started with. */
  readonly membersFrom: "members.cfg" | "zoo.cfg" | "none";
}

import { named, type OptionSection, passThrough } from "../option.ts";
import { orNull, text } from "../text-type.ts";
import { bool } from "../value-type.ts";

/** The data directories. `configFile` and `serverId` have no keys: they come from the command line and from `myid`. */
export const filesOptions = {
  /**
   * The data directory. It contains `myid` and `initialize`; snapshots and epoch files are in `<dataDir>/version-2`.
   */
  dataDir: named({
    key: "dataDir",
    type: orNull(text("path")),
    default: null,
    defaultText: "required",
    importance: "must",
    since: "3.0",
  }),
  /** Transaction logs are stored in `<dataLogDir>/version-2`. A dedicated device makes writes faster. */
  dataLogDir: named({
    key: "dataLogDir",
    type: orNull(text("path")),
    default: null,
    defaultText: "= dataDir",
    importance: "must",
    since: "3.0",
  }),
  /** Create missing data directories. With `false`, the server does not start without them (exit code 3). */
  createsMissingDirectories: passThrough({
    key: "datadir.autocreate",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.5",
  }),
} satisfies OptionSection;

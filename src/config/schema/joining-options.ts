import { type OptionSection, passThrough } from "../option.ts";
import { choice, list, orNull, text } from "../text-type.ts";
import { bool, type ValueType } from "../value-type.ts";

const OURS = { importance: "should", since: "Menagerie 0.2" } as const;

const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;

/** A time with its zone, as ms since 1970. */
function pointInTime(): ValueType<number> {
  return {
    name: "time",
    range: "such as 2030-01-31T04:00:00Z",
    isSecret: false,
    parse(value) {
      const ms = ISO_TIME.test(value) ? Date.parse(value) : Number.NaN;
      return Number.isNaN(ms) ? { ok: false, reason: "is not a time with a zone" } : { ok: true, value: ms };
    },
  };
}

/** How a server joins its ensemble by itself. */
export const joiningOptions = {
  /** The client addresses of the seed servers. The server then joins automatically and needs no `server.N` lines. */
  seeds: passThrough({ key: "member.seeds", type: list(), default: [], ...OURS }),
  /** This server's address, written like the value of a `server.N` line: `zk4:2888:3888;2181`. */
  address: passThrough({ key: "member.address", type: orNull(text("address")), default: null, ...OURS }),
  /** The server id. `host` takes it from the host name in `member.address` (2 for `zk-2`), and `host+N` adds N. */
  id: passThrough({
    key: "member.id",
    type: orNull(text("id")),
    default: null,
    defaultText: "= myid",
    ...OURS,
  }),
  /** Whether the server becomes a voter when it has caught up. */
  role: passThrough({
    key: "member.role",
    type: choice<"voter" | "observer">({ voter: "voter", observer: "observer" }),
    default: "voter",
    ...OURS,
  }),
  /** Until this time, server 1 creates a new ensemble if every seed is empty. */
  bootstrapUntilMs: passThrough({
    key: "member.bootstrapUntil",
    type: orNull(pointInTime()),
    default: null,
    ...OURS,
  }),
  /** A file whose first line is `user:password`, for a user that may reconfigure the ensemble. */
  authFile: passThrough({ key: "member.authFile", type: orNull(text("path")), default: null, ...OURS }),
  /** The authentication scheme for `member.authFile`. `sasl` is DIGEST-MD5. */
  authScheme: passThrough({
    key: "member.authScheme",
    type: choice<"digest" | "sasl">({ digest: "digest", sasl: "sasl" }),
    default: "digest",
    ...OURS,
  }),
  /** Connect to the seeds over TLS, using the `ssl.*` stores. */
  usesTls: passThrough<boolean | null>({
    key: "member.tls",
    type: orNull(bool()),
    default: null,
    defaultText: "true if member.address has only a secure port",
    ...OURS,
  }),
} satisfies OptionSection;

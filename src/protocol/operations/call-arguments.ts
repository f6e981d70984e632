import type { JuteWriter } from "../jute-writer.ts";
import type { ACL } from "../records/data.ts";

/** The arguments of a client call. All operations use the same fields, so that V8 sees a single object shape. */
export interface CallArguments {
  readonly path: string | null;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[] | null;
  /** The operation's numeric argument: a version, create flags, a watch mode, a watcher type, or a flag as 1 or 0. */
  readonly number: number;
  readonly ttlMs: number;
  /** The whole request record, for operations whose arguments do not fit the fields above. */
  readonly extra: unknown;
}

export function writePath(writer: JuteWriter, { path }: CallArguments): void {
  writer.writeString(path);
}

export function writePathAndFlag(writer: JuteWriter, { path, number }: CallArguments): void {
  writer.writeString(path);
  writer.writeBoolean(number !== 0);
}

export function writePathAndNumber(writer: JuteWriter, { path, number }: CallArguments): void {
  writer.writeString(path);
  writer.writeInt(number);
}

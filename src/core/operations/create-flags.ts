import { TTL_MS_MAX } from "../../protocol/ephemeral-owner.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";

/** The flags of a create request: which kind of znode it creates (client-protocol 4.4). */
export const CreateFlags = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  persistentWithTtl: 5,
  persistentSequentialWithTtl: 6,
} as const;

/** Whether `flags` are any of {@link CreateFlags}. */
export function areKnownFlags(flags: number): boolean {
  return flags >= CreateFlags.persistent && flags <= CreateFlags.persistentSequentialWithTtl;
}

/** Whether the flags ask for an ephemeral znode. It is deleted with its session, which must be global. */
export function isEphemeralFlags(flags: number): boolean {
  return flags === CreateFlags.ephemeral || flags === CreateFlags.ephemeralSequential;
}

/** Whether the flags ask for the parent's child counter to be appended to the path. */
export function isSequentialFlags(flags: number): boolean {
  return (
    flags === CreateFlags.persistentSequential ||
    flags === CreateFlags.ephemeralSequential ||
    flags === CreateFlags.persistentSequentialWithTtl
  );
}

/** Whether the flags ask for a TTL znode, which requires a TTL in the request and `extendedTypesEnabled`. */
export function isTtlFlags(flags: number): boolean {
  return flags === CreateFlags.persistentWithTtl || flags === CreateFlags.persistentSequentialWithTtl;
}

/**
 * Validates the flags and TTL of a create (steps 2 to 4 of client-protocol 4.3).
 * @param ttlMs undefined for opcodes whose request has no TTL field
 */
export function checkCreateFlags(
  flags: number,
  ttlMs: number | undefined,
  isExtendedTypesEnabled: boolean,
): ErrorCode {
  if (!areKnownFlags(flags)) return ErrorCode.BADARGUMENTS;
  if (isTtlFlags(flags)) {
    if (!isExtendedTypesEnabled) return ErrorCode.UNIMPLEMENTED;
    const isInRange = ttlMs !== undefined && ttlMs >= 1 && ttlMs <= TTL_MS_MAX;
    return isInRange ? ErrorCode.OK : ErrorCode.BADARGUMENTS;
  }
  // Reject createTTL without TTL flags, whatever its TTL. Apache accepts a negative TTL here, logs the txn, and then
  // crashes on it at every startup.
  return ttlMs === undefined ? ErrorCode.OK : ErrorCode.BADARGUMENTS;
}

/** Returns the audit log's name for the kind of znode that a create requests. */
export function znodeTypeName(type: number, flags: number): string {
  if (type === OpCode.createContainer) return "container";
  const base = FLAG_NAMES[flags];
  return base ?? "unknown";
}

const FLAG_NAMES = [
  "persistent",
  "ephemeral",
  "persistent_sequential",
  "ephemeral_sequential",
  "container",
  "persistent_with_ttl",
  "persistent_sequential_with_ttl",
] as const;

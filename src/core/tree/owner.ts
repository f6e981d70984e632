import { CONTAINER_OWNER } from "../../protocol/ephemeral-owner.ts";
import { Int64 } from "../../protocol/int64.ts";
import { DisallowedError } from "../../protocol/jute-reader.ts";
import type { DataTreeOptions, OwnerKind } from "./tree-types.ts";

/**
 * Whether an owner has the layout of a TTL: a top byte of 0xFF, type 0 in bits 40-55, and a 40-bit TTL. A session id
 * almost never does, because its bits 40-55 hold a timestamp.
 */
export function looksLikeTtl(hi: number, lo: number): boolean {
  return hi >>> 24 === 0xff && (hi & 0x00ff_ff00) === 0 && ((hi & 0xff) !== 0 || lo !== 0);
}

/**
 * Interprets a znode's ephemeralOwner (client-protocol 4.4). TTLs exist only with extendedTypesEnabled. Without it, the
 * same bits are read as a session id.
 */
export class OwnerRules {
  readonly #extendedTypes: boolean;
  readonly #emulate353: boolean;

  constructor(options: DataTreeOptions) {
    this.#extendedTypes = options.hasExtendedTypes;
    this.#emulate353 = options.emulate353TTLNodes;
  }

  kindOf(hi: number, lo: number): OwnerKind {
    if (hi === 0 && lo === 0) return "none";
    if (hi >= 0) return "session";
    if (hi === CONTAINER_OWNER.hi && lo === CONTAINER_OWNER.lo) return "container";
    if (!this.#extendedTypes) return "session";
    return this.#emulate353 || hi >>> 24 === 0xff ? "ttl" : "session";
  }

  /**
   * Throws if a znode in a snapshot has an unknown extended type. A newer server may have written it, and
   * treating it as a TTL could delete it.
   */
  rejectUnknownType(hi: number, lo: number, path: string): void {
    if (!this.#extendedTypes || this.#emulate353 || hi >>> 24 !== 0xff || (hi & 0x00ff_ff00) === 0) return;
    throw new DisallowedError(
      `znode ${path} has ephemeralOwner ${new Int64(hi, lo)}, an extended type unknown to this server; ` +
        "if it is the id of a session, start with extendedTypesEnabled=false",
    );
  }

  /** Whether the owner looks like a TTL although extended types are disabled (client-protocol 15 #13). */
  isStrandedTtl(hi: number, lo: number): boolean {
    return !this.#extendedTypes && looksLikeTtl(hi, lo);
  }
}

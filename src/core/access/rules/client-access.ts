import { OFFER_PATH_PREFIX } from "../../../protocol/bulk-discovery.ts";
import { CONFIG_PATH, QUOTA_PATH } from "../../../protocol/path.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { type AuthId, identityNameOf } from "../../auth/auth-scheme.ts";
import { isInPrefix, parseIpAddress, parseIpPrefix } from "../../auth/ip-address.ts";
import { isInSubtree } from "../../tree/subtree-counter.ts";
import type { Rule } from "./rule.ts";
import type { ActiveRule, RuleSet } from "./rule-set.ts";

export type AccessKind = "read" | "write";

/** Is told of each rule that rejects an access, or would in report-only mode. */
export type DenialObserver = (rule: ActiveRule, client: ClientAccess, kind: string, path: string) => void;

/** The bits of a client's verdict under one restriction. It is 0 until it is needed. */
const KNOWN = 1;
const DENIED = { read: 2, write: 4 } as const;
const BELOW_QUOTA = `${QUOTA_PATH}/`;
const NO_RULES: readonly ActiveRule[] = Object.freeze([]);

/** What one {@link RuleSet} means for one client. Blocks and restrictions are decided here and nowhere else. */
export class ClientAccess {
  readonly set: RuleSet;
  readonly ids: readonly AuthId[];
  readonly session: SessionId;
  readonly address: string;
  readonly isAdministrator: boolean;
  /** The blocks that select this client. */
  readonly blocks: readonly ActiveRule[];
  readonly #verdicts: Uint8Array;

  constructor(set: RuleSet, ids: readonly AuthId[], session: SessionId, isAdministrator: boolean) {
    this.set = set;
    this.ids = ids;
    this.session = session;
    this.address = ids.find(({ scheme }) => scheme === "ip")?.id ?? "";
    this.isAdministrator = isAdministrator;
    this.blocks = isAdministrator ? NO_RULES : set.blocks.filter((rule) => this.namesUnder(rule).length > 0);
    this.#verdicts = new Uint8Array(set.restrictions.isEmpty ? 0 : set.rules.length);
  }

  /**
   * The names under which a rule selects this client. That of an identity includes the hash of a digest password,
   * because anybody may authenticate with another's user name, and must not use up that user's allowance.
   */
  namesUnder({ scope, name }: Rule): string[] {
    if (scope === "subtree") return [];
    if (scope === "session") return name === String(this.session) ? [name] : [];
    if (scope === "address") return name === "*" ? [this.address] : this.#isAt(name) ? [name] : [];
    return this.ids
      .filter((id) => (name === "*" ? identityNameOf(id) !== undefined : isNamed(identityNameOf(id), name)))
      .map(({ scheme, id }) => `${scheme}:${id}`);
  }

  /** Whether a block is enforced against this client. */
  isBlocked(kind = "", path = "", observe?: DenialObserver): boolean {
    let isBlocked = false;
    for (let at = 0; at < this.blocks.length; at++) {
      observe?.(this.blocks[at]!, this, kind, path);
      isBlocked ||= !this.blocks[at]!.isReportOnly;
    }
    return isBlocked;
  }

  /** Whether the rules leave the client this access to a path, which need not exist. */
  may(kind: AccessKind, path: string, observe?: DenialObserver): boolean {
    if (this.isAdministrator) return true;
    // The requests of a blocked client have been counted on arrival.
    if (this.blocks.length > 0 && this.isBlocked()) return false;
    const { restrictions } = this.set;
    if (!this.#passes(restrictions.find(path), kind, path, observe)) return false;
    // Whoever may set a subtree's quota can stop all writes to it.
    const isQuota = path.charCodeAt(QUOTA_PATH.length) === 0x2f && path.startsWith(BELOW_QUOTA);
    if (!isQuota) return true;
    const ofTarget = restrictions.find(path.slice(QUOTA_PATH.length)).filter(({ name }) => name !== "/");
    return this.#passes(ofTarget, kind, path, observe);
  }

  /** Whether the client may write everywhere in a subtree, whatever it contains. */
  mayWriteAll(top: string, observe?: DenialObserver): boolean {
    if (!this.may("write", top, observe)) return false;
    return this.isAdministrator || this.#passes(this.#restrictionsBelow(top), "write", top, observe);
  }

  /** The outermost subtrees below `top` that the client may not read. */
  hiddenBelow(top: string): string[] {
    if (this.isAdministrator || !this.set.deniesReads) return [];
    const hiding = this.#restrictionsBelow(top).filter(
      (rule) => !rule.isReportOnly && this.#denies(rule, "read"),
    );
    const tops = [...new Set(hiding.map(({ name }) => name))].filter((name) => isInSubtree(name, top));
    return tops.filter((name) => !tops.some((other) => other !== name && isInSubtree(name, other)));
  }

  #restrictionsBelow(top: string): ActiveRule[] {
    return this.set.rules.filter(
      ({ effect, name }) =>
        effect === "restrict" &&
        !isInSubtree(top, name) &&
        (isInSubtree(name, top) || isInSubtree(QUOTA_PATH + name, top)),
    );
  }

  #passes(rules: readonly ActiveRule[], kind: AccessKind, path: string, observe?: DenialObserver): boolean {
    let passes = true;
    for (let at = 0; at < rules.length; at++) {
      const rule = rules[at]!;
      if (!this.#denies(rule, kind) || (kind === "read" && isDiscovery(path))) continue;
      observe?.(rule, this, kind, path);
      passes &&= rule.isReportOnly;
    }
    return passes;
  }

  #denies({ index, readers, writers }: ActiveRule, kind: AccessKind): boolean {
    if (this.#verdicts[index] === 0)
      this.#verdicts[index] =
        KNOWN | (this.#isAmong(readers) ? 0 : DENIED.read) | (this.#isAmong(writers) ? 0 : DENIED.write);
    return (this.#verdicts[index]! & (kind === "read" ? DENIED.read : DENIED.write)) !== 0;
  }

  #isAmong(clients: readonly string[] | undefined): boolean {
    if (clients === undefined) return true;
    return clients.some((client) =>
      client.startsWith("ip:")
        ? this.#isAt(client.slice(3))
        : this.ids.some(({ scheme, id }) => isNamed(`${scheme}:${id}`, client)),
    );
  }

  #isAt(range: string): boolean {
    const address = parseIpAddress(this.address);
    return address !== undefined && isInPrefix(address, parseIpPrefix(range)!);
  }
}

/** `x509:kafka` is short for the subject `CN=kafka`. */
function isNamed(identity: string | undefined, name: string): boolean {
  return identity === name || (/^x509:[^=]+$/.test(name) && identity === `x509:CN=${name.slice(5)}`);
}

/** Client libraries read these on their own, to learn the members and what they support. */
function isDiscovery(path: string): boolean {
  return path === CONFIG_PATH || path.startsWith(OFFER_PATH_PREFIX);
}

import { Buffer } from "node:buffer";
import type { RuleClient } from "../../../protocol/rules.ts";
import { identityNameOf } from "../../auth/auth-scheme.ts";
import type { ClientAccess } from "./client-access.ts";
import type { ActiveRule } from "./rule-set.ts";

/** The clients that are named for each rule. A further one replaces the one that was seen longest ago. */
const CLIENTS_MAX = 100;
const CHARS_MAX = 200;

interface Hits {
  count: number;
  readonly clients: Map<string, RuleClient>;
}

/** Counts and names the requests that each rule has delayed or rejected, or would have. It outlives a member's roles. */
export class RuleHits {
  readonly #byRule = new Map<string, Hits>();
  readonly #labels = new WeakMap<ClientAccess, { identity: string; session: string; key: string }>();

  add(rule: ActiveRule, client: ClientAccess, kind: string, path: string, wallMs: number): RuleClient {
    const hits = this.#byRule.getOrInsertComputed(rule.key, () => ({
      count: 0,
      clients: new Map<string, RuleClient>(),
    }));
    hits.count++;
    const { identity, session, key } = this.#labelOf(client);
    const count = (hits.clients.get(key)?.count ?? 0) + 1;
    const request = path === "" ? kind : `${kind} ${shortened(path)}`;
    const hit = { address: client.address, identity, count, session, request, time: wallMs };
    hits.clients.delete(key);
    hits.clients.set(key, hit);
    if (hits.clients.size > CLIENTS_MAX) hits.clients.delete(hits.clients.keys().next().value!);
    return hit;
  }

  /** The clients come in descending order of their counts. */
  of({ key }: ActiveRule): { count: number; clients: RuleClient[] } {
    const hits = this.#byRule.get(key);
    return {
      count: hits?.count ?? 0,
      clients: [...(hits?.clients.values() ?? [])].sort((a, b) => b.count - a.count),
    };
  }

  /** Forgets all other rules. */
  keepOnly(rules: readonly ActiveRule[]): void {
    const keys = new Set(rules.map(({ key }) => key));
    for (const key of this.#byRule.keys()) if (!keys.has(key)) this.#byRule.delete(key);
  }

  #labelOf(client: ClientAccess): { identity: string; session: string; key: string } {
    let label = this.#labels.get(client);
    if (label === undefined) {
      const identity = shortened(client.ids.flatMap((id) => identityNameOf(id) ?? []).join(","));
      label = { identity, session: String(client.session), key: `${client.address} ${identity}` };
      this.#labels.set(client, label);
    }
    return label;
  }
}

/** A long text is copied, because a slice would keep all of it in memory. */
function shortened(text: string): string {
  return text.length <= CHARS_MAX ? text : `${Buffer.from(text.slice(0, CHARS_MAX)).toString()}...`;
}

import { Emitter } from "../../base/emitter.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import type { CachedNode, CacheEvent } from "../caches/cached-node.ts";
import { InstancePool } from "./instance-pool.ts";
import type { ServiceInstance } from "./service-instance.ts";

/** A change in a service registry. */
export type ServiceEvent<T = unknown> = CacheEvent & {
  /** The instance that was added, changed or removed. Undefined for other znodes and for invalid data. */
  readonly instance?: ServiceInstance<T> | undefined;
  /** The instance before a change. */
  readonly previous?: ServiceInstance<T> | undefined;
};

/** A valid instance with its znode. */
export interface Listed<T> {
  readonly node: CachedNode;
  readonly instance: ServiceInstance<T>;
}

/** The parsed instances by service, so that a lookup parses nothing and does not depend on other services. */
export class Registry<T> {
  readonly events: Emitter<ServiceEvent<T>> = new Emitter();
  /** By the service's name. */
  readonly pools: Map<string, InstancePool<T>> = new Map();
  /** By path. */
  readonly listed: Map<string, Listed<T>> = new Map();
  /** The znodes from the cache file that the servers have not confirmed, by path. */
  readonly #unconfirmed = new Map<string, CachedNode>();

  /** @param instance the instance in the event's `node`, if it has one */
  apply(event: CacheEvent, instance?: ServiceInstance<T>): void {
    if (event.type === "removed")
      this.events.emit({ ...event, instance: this.#replace(event.before, undefined) });
    else if ("node" in event) {
      const before = this.#unconfirmed.get(event.node.path);
      const change: CacheEvent = before === undefined ? event : { type: "changed", node: event.node, before };
      this.events.emit({ ...change, instance, previous: this.#replace(event.node, instance) });
    } else this.events.emit(event);
  }

  addUnconfirmed(all: readonly Listed<T>[]): void {
    for (const { node, instance } of all) {
      if (this.listed.has(node.path)) continue;
      this.apply({ type: "added", node }, instance);
      this.#unconfirmed.set(node.path, node);
    }
  }

  removeUnconfirmed(): void {
    for (const before of this.#unconfirmed.values()) this.apply({ type: "removed", before });
  }

  /** Returns the instance that the znode had before. */
  #replace(node: CachedNode, instance: ServiceInstance<T> | undefined): ServiceInstance<T> | undefined {
    const { path } = node;
    const previous = this.listed.get(path)?.instance;
    if (previous === undefined && instance === undefined) return undefined;
    const service = nameOf(parentOf(path)!);
    const pool = this.pools.get(service) ?? new InstancePool<T>();
    this.#unconfirmed.delete(path);
    if (instance === undefined) {
      this.listed.delete(path);
      pool.delete(nameOf(path));
    } else {
      this.listed.set(path, { node, instance });
      pool.set(nameOf(path), instance);
    }
    if (pool.size === 0) this.pools.delete(service);
    else this.pools.set(service, pool);
    return previous;
  }
}

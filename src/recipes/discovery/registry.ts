import { Emitter } from "../../base/emitter.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import type { CachedNode, CacheEvent } from "../caches/cached-node.ts";
import { Departures } from "./departures.ts";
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

export interface RegistryOptions {
  readonly downMs: number;
  /** Whether a service that has lost its last enabled instance lists those that it had before. */
  readonly keepsLastKnown: boolean;
}

const serviceOf = (path: string): string => nameOf(parentOf(path)!);

/** The parsed instances by service, so that a lookup parses nothing and does not depend on other services. */
export class Registry<T> {
  readonly events: Emitter<ServiceEvent<T>> = new Emitter();
  /** By the service's name. */
  readonly pools: Map<string, InstancePool<T>> = new Map();
  /** By path. */
  readonly listed: Map<string, Listed<T>> = new Map();
  readonly #downMs: number;
  readonly #departures: Departures<Listed<T>> | undefined;
  /** The listed paths that the servers have not confirmed, by service: those of the cache file, or the last known. */
  readonly #unconfirmed = new Map<string, Set<string>>();
  #isLoaded = false;

  constructor({ downMs, keepsLastKnown }: RegistryOptions) {
    this.#downMs = downMs;
    this.#departures = keepsLastKnown ? new Departures() : undefined;
  }

  /**
   * Applies an event of the servers.
   * @param instance the instance in the event's `node`, if it has one
   */
  apply(event: CacheEvent, instance?: ServiceInstance<T>): void {
    if (event.type === "removed") this.#removed(event.before);
    else if ("node" in event) {
      const { node } = event;
      const before = this.listed.get(node.path)?.node;
      const change: CacheEvent = before && event.type === "added" ? { type: "changed", node, before } : event;
      this.events.emit({ ...change, instance, previous: this.#replace(node, instance) });
      if (instance === undefined) return;
      if (event.type === "added") this.#departures?.joined(serviceOf(node.path), node.path);
      if (instance.enabled && this.#isLoaded) this.#removeUnconfirmed(serviceOf(node.path));
    } else this.events.emit(event);
  }

  addUnconfirmed(all: readonly Listed<T>[]): void {
    for (const { node, instance } of all) {
      if (this.listed.has(node.path)) continue;
      this.#replace(node, instance);
      const service = serviceOf(node.path);
      this.#unconfirmed.getOrInsertComputed(service, () => new Set<string>()).add(node.path);
      this.events.emit({ type: "added", node, instance, previous: undefined });
    }
  }

  /**
   * Called once the servers' instances are listed.
   * @param stored the instances of the cache file, which are the last known ones for a process that has just started
   */
  loaded(stored: readonly Listed<T>[]): void {
    this.#isLoaded = true;
    const registered = new Set<string>();
    for (const [path, { instance }] of this.listed)
      if (instance.enabled && !this.#unconfirmed.get(serviceOf(path))?.has(path))
        registered.add(serviceOf(path));
    const isKept = (service: string): boolean => this.#departures !== undefined && !registered.has(service);
    for (const service of this.#unconfirmed.keys()) if (!isKept(service)) this.#removeUnconfirmed(service);
    this.addUnconfirmed(stored.filter(({ node }) => isKept(serviceOf(node.path))));
  }

  /** Returns an object that is the same for as long as the service lists its last known instances, or else undefined. */
  fallbackOf(service: string): object | undefined {
    return this.#isLoaded ? this.#unconfirmed.get(service) : undefined;
  }

  #removed(before: CachedNode): void {
    const instance = this.#unlist(before);
    if (this.#departures === undefined || !instance?.enabled) return;
    const service = serviceOf(before.path);
    this.#departures.left(service, before.path, { node: before, instance }, performance.now());
    if (!this.pools.get(service)?.hasEnabled()) this.addUnconfirmed(this.#departures.take(service));
  }

  #removeUnconfirmed(service: string): void {
    for (const path of this.#unconfirmed.get(service) ?? []) this.#unlist(this.listed.get(path)!.node);
  }

  #unlist(before: CachedNode): ServiceInstance<T> | undefined {
    const instance = this.#replace(before, undefined);
    this.events.emit({ type: "removed", before, instance });
    return instance;
  }

  /** Returns the instance that the znode had before. */
  #replace(node: CachedNode, instance: ServiceInstance<T> | undefined): ServiceInstance<T> | undefined {
    const { path } = node;
    const previous = this.listed.get(path)?.instance;
    if (previous === undefined && instance === undefined) return undefined;
    const service = serviceOf(path);
    const pool = this.pools.get(service) ?? new InstancePool<T>(this.#downMs);
    const unconfirmed = this.#unconfirmed.get(service);
    if (unconfirmed?.delete(path) && unconfirmed.size === 0) this.#unconfirmed.delete(service);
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

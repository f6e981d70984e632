import { options, string } from "../base/arguments/index.ts";
import { decodeJson } from "../base/values/codecs.ts";
import { type Client, InvalidDataError, MisuseError } from "../client/index.ts";
import { childOf } from "../protocol/path.ts";
import type { CacheEvent, TypedNode } from "./cached-node.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { WAIT, type WaitOptions } from "./internal/deadline.ts";
import { DECODE_WITH } from "./internal/node-decoder.ts";
import { ERRORS, type ErrorOptions } from "./internal/report.ts";
import { OPTIONAL_VALUES, type Uninferred, ValueFormat, type ValueOptions } from "./internal/value-format.ts";
import { textOf, utf8 } from "./internal/znode-path.ts";
import { PersistentNode } from "./persistent-node.ts";
import {
  CHANGES,
  completed,
  formatInstance,
  parseInstance,
  SERVICE,
  type ServiceChanges,
  type ServiceDescription,
  type ServiceInstance,
} from "./service-instance.ts";
import { TreeCache } from "./tree-cache.ts";

export const SERVICE_DISCOVERY = options({
  /** Validates the instances' payloads and gives them their type. An instance with an invalid one is not listed. */
  schema: OPTIONAL_VALUES.fields.schema,
  /** Converts between payloads and their JSON text, which becomes part of the instance's JSON. */
  codec: OPTIONAL_VALUES.fields.codec,
  ...ERRORS.fields,
});

/** Returns the JSON of an instance. */
type InstanceWriter<T> = (instance: ServiceInstance<T>) => string | Promise<string>;

/**
 * A service registry. Processes register their instances, and clients look them up by service name.
 *
 * Layout (Curator's ServiceDiscovery): one znode `<path>/<name>/<id>` per instance, ephemeral for DYNAMIC and
 * persistent for STATIC and PERMANENT. Its data is JSON; see {@link formatInstance}.
 * @example
 * ```ts
 * const services = await new ServiceDiscovery(zk, "/services").start();
 * await services.register({ name: "web", id: "web-1", address: "10.0.0.1", port: 80 });
 * await services.settled();
 * console.log(services.pick("web")?.address);
 * ```
 */
export class ServiceDiscovery<T = unknown, Input = Uninferred<T>> implements AsyncDisposable {
  /** The base path of the registry. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: ErrorOptions;
  readonly #registered = new Set<Pick<Registration, "unregister">>();
  readonly #cache: TreeCache<ServiceInstance<T>>;
  readonly #payloads: ValueFormat<T> | undefined;

  constructor(client: Client, path: string, options: ValueOptions<T, Input> = {}) {
    checkClientAndPath("ServiceDiscovery", client, path);
    this.path = path;
    this.#client = client;
    const provided = SERVICE_DISCOVERY.validate(options, "ServiceDiscovery");
    this.#options = provided;
    this.#payloads = ValueFormat.ifGiven(provided);
    this.#cache = new TreeCache(client, path, { depth: 2, onError: provided.onError });
    this.#cache[DECODE_WITH](this.#payloads && { decode: (at, data) => this.#read(at, data) }, 2);
  }

  /**
   * Loads the registry and starts watching it. This is needed for {@link names}, {@link instances}, {@link pick} and
   * {@link on}, but not for registering.
   */
  async start(options: WaitOptions = {}): Promise<this> {
    await this.#cache.start(options);
    return this;
  }

  /**
   * Registers an instance and resolves with its {@link Registration}. The instance is registered again after a session
   * expiry, until it is unregistered or this object is closed.
   * @throws MisuseError if the description is invalid or its type is DYNAMIC_SEQUENTIAL
   */
  register(service: ServiceDescription<T>, options?: WaitOptions): Promise<Registration<T>>;
  /** Registers an instance whose payload has the schema's input type. */
  register<Payload extends Input = Input>(
    service: ServiceDescription<NoInfer<Payload>>,
    options?: WaitOptions,
  ): Promise<Registration<Payload>>;
  async register(
    service: ServiceDescription<T | Input>,
    options: WaitOptions = {},
  ): Promise<Registration<T> | Registration<Input>> {
    const provided = WAIT.validate(options, "ServiceDiscovery.register");
    SERVICE.validate(service, "ServiceDiscovery.register");
    const instance = completed(service, Date.now()) as ServiceInstance<T>;
    if (instance.serviceType === "DYNAMIC_SEQUENTIAL")
      throw new MisuseError("DYNAMIC_SEQUENTIAL instances can be read, not registered: use DYNAMIC");
    const path = childOf(childOf(this.path, instance.name), instance.id);
    const write = this.#writerFor(path);
    const written = write(instance);
    const data = typeof written === "string" ? written : await written;
    const node = new PersistentNode(this.#client, path, {
      data,
      mode: instance.serviceType === "DYNAMIC" ? "ephemeral" : "persistent",
      onClose: instance.serviceType === "PERMANENT" ? "leave" : "delete",
      onError: this.#options.onError,
    });
    const registration: Registration<T> = new Registration(instance, node, write, () =>
      this.#registered.delete(registration),
    );
    this.#registered.add(registration);
    await node.start(provided);
    // A persistent znode may be left from an earlier registration, with a stale address.
    if (instance.serviceType !== "DYNAMIC") await node.setData(data, provided);
    return registration;
  }

  #writerFor(path: string): InstanceWriter<T> {
    const payloads = this.#payloads;
    if (payloads === undefined) return formatInstance;
    return async (instance) =>
      formatInstance({
        ...instance,
        payload: decodeJson(path, await payloads.encode(path, instance.payload)),
      });
  }

  async #read(path: string, data: Uint8Array | null): Promise<ServiceInstance<T>> {
    let instance: ServiceInstance;
    try {
      instance = parseInstance(textOf(data));
    } catch (cause) {
      throw new InvalidDataError(`${path}: the data is not a service instance`, path, [], cause);
    }
    return {
      ...instance,
      payload: await this.#payloads!.decode(path, utf8(JSON.stringify(instance.payload))),
    };
  }

  /** Names of the services that have been registered. */
  names(): string[] {
    return this.#cache.children();
  }

  /** Returns the current instances of a service, including disabled ones. Znodes with invalid data are skipped. */
  instances(name: string): ServiceInstance<T>[] {
    string.check(name, "ServiceDiscovery.instances", "name");
    const service = childOf(this.path, name);
    return this.#cache.children(service).flatMap((id) => {
      const { data, value, error } = this.#cache.get(childOf(service, id)) as TypedNode<ServiceInstance<T>>;
      if (this.#payloads !== undefined) return value === undefined || error !== undefined ? [] : [value];
      try {
        return [parseInstance(textOf(data)) as ServiceInstance<T>];
      } catch {
        return [];
      }
    });
  }

  /** Returns an enabled instance of a service, chosen round robin, or undefined if there is none. */
  pick(name: string): ServiceInstance<T> | undefined {
    const enabled = this.instances(name).filter((instance) => instance.enabled);
    const turn = (this.#turns.get(name) ?? -1) + 1;
    this.#turns.set(name, turn);
    return enabled[turn % enabled.length];
  }

  readonly #turns = new Map<string, number>();

  /** Calls `listener` for each change in the registry. Returns a function that removes the listener. */
  on(listener: (event: CacheEvent) => void): () => void {
    return this.#cache.on(listener);
  }

  /** Resolves once every watch event received so far has been applied to the cache. */
  settled(): Promise<void> {
    return this.#cache.settled();
  }

  /** Unregisters the instances registered through this object, except PERMANENT ones, and stops watching. */
  async close(): Promise<void> {
    await Promise.all([...this.#registered].map((registration) => registration.unregister()));
    await this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

const FIXED = ["name", "id", "serviceType"] as const;

/** One instance that this process has registered. */
export class Registration<T = unknown> implements AsyncDisposable {
  #instance: ServiceInstance<T>;
  readonly #write: InstanceWriter<T>;
  readonly #node: PersistentNode;
  readonly #forget: () => void;

  /** @internal */
  constructor(
    instance: ServiceInstance<T>,
    node: PersistentNode,
    write: InstanceWriter<T>,
    forget: () => void,
  ) {
    this.#write = write;
    this.#instance = instance;
    this.#node = node;
    this.#forget = forget;
  }

  /** The current description of the instance. */
  get instance(): ServiceInstance<T> {
    return this.#instance;
  }

  /** Updates fields of the instance. Its name, id and type cannot be changed. */
  async update(changes: ServiceChanges<T>): Promise<void> {
    const before = this.#instance;
    // The changes may be a copy of the whole instance, which deserves no warning.
    const isCopy = FIXED.every(
      (field) => (changes as Partial<ServiceInstance> | null)?.[field] === before[field],
    );
    const own = isCopy ? { ...changes, name: undefined, id: undefined, serviceType: undefined } : changes;
    const defined = Object.entries(CHANGES.validate(own, "Registration.update")).filter(
      ([, value]) => value !== undefined,
    );
    const after = { ...before, ...Object.fromEntries(defined) };
    this.#instance = after;
    let data: string | Promise<string>;
    try {
      data = this.#write(after);
      if (typeof data !== "string") data = await data;
    } catch (error) {
      if (this.#instance === after) this.#instance = before;
      throw error;
    }
    await this.#node.setData(data);
  }

  /** Removes the instance from the registry. A PERMANENT instance stays registered. */
  async unregister(): Promise<void> {
    this.#forget();
    await this.#node.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.unregister();
  }
}

import {
  anything,
  boolean,
  integer,
  isIntegerText,
  isNullish,
  listOf,
  type OptionsOf,
  oneOf,
  options,
  parts,
  type Schema,
  string,
} from "../base/arguments/index.ts";
import { type Client, MisuseError } from "../client/index.ts";
import { childOf, validatePath } from "../protocol/path.ts";
import { checkClientAndPath, znodeName } from "./internal/argument-schemas.ts";
import { WAIT, type WaitOptions } from "./internal/deadline.ts";
import { ERRORS, type ErrorOptions } from "./internal/report.ts";
import { textOf } from "./internal/znode-path.ts";
import { PersistentNode } from "./persistent-node.ts";
import { type CacheEvent, TreeCache } from "./tree-cache.ts";

/**
 * The lifetime of a registration. A `DYNAMIC` instance disappears with its session, while `STATIC` and `PERMANENT` ones
 * stay until they are removed. `DYNAMIC_SEQUENTIAL` instances can be read but not registered.
 */
export type ServiceType = "DYNAMIC" | "STATIC" | "PERMANENT" | "DYNAMIC_SEQUENTIAL";

/** One running copy of a service; the fields are those of Curator's JSON. */
export interface ServiceInstance {
  /** The name of the service. */
  readonly name: string;
  /** The instance's id, unique within the service. It is a random UUID unless one was given. */
  readonly id: string;
  /** Host name or IP address. */
  readonly address: string;
  /** The plaintext port, or null if there is none. */
  readonly port: number | null;
  /** The TLS port, or null if there is none. */
  readonly sslPort: number | null;
  /** Application data. Java programs expect an object with its class name in `@class`. */
  readonly payload: unknown;
  /** The time of registration, in milliseconds since 1970. */
  readonly registrationTimeUTC: number;
  /** A DYNAMIC instance disappears with its process. STATIC and PERMANENT instances outlive it. */
  readonly serviceType: ServiceType;
  /** A template for building the instance's URI, or null if there is none. */
  readonly uriSpec: UriSpec | null;
  /** False if the instance is registered but should not be used. */
  readonly enabled: boolean;
}

/** Curator's template of a URI. */
export interface UriSpec {
  /** The parts of the URI in order. If `variable` is true, `value` names a field of the instance. */
  readonly parts: readonly { readonly value: string; readonly variable: boolean }[];
}

const uriSpec: Schema<UriSpec> = parts({
  parts: listOf(
    parts({ value: string.required(), variable: boolean.required() }),
    "parts { value, variable }",
  ).required(),
});
// Other programs read these fields, and some use -1 for "no port".
const port = integer({ from: 0, to: 65_535 }).tolerating(
  (value) => Number.isInteger(value) || isIntegerText(value),
);
const address = string.tolerating(isNullish);
/** A name with slashes is stored in deeper znodes, where {@link ServiceDiscovery.instances} does not look. */
const storedName = znodeName.tolerating(
  (value) => typeof value === "string" && value !== "" && validatePath(`/${value}`) === undefined,
);

const CHANGES = options({
  /** Host name or IP address. */
  address,
  /** The plaintext port, or null if there is none. Default: null. */
  port: port.orNull().default(null, "null"),
  /** The TLS port, or null if there is none. Default: null. */
  sslPort: port.orNull().default(null, "null"),
  /** Any JSON value. Java programs expect an object with its class name in `@class`. Default: null. */
  payload: anything.default(null, "null"),
  /** The time of registration, in milliseconds since 1970. Default: now. */
  registrationTimeUTC: integer().tolerating(Number.isFinite).defaultText("now"),
  /** A template for building the instance's URI, or null if there is none. Default: null. */
  uriSpec: uriSpec.orNull().default(null, "null"),
  /** False if the instance is registered but should not be used. Default: true. */
  enabled: boolean.default(true),
});
/** The fields that {@link Registration.update} can change. */
export interface ServiceChanges extends OptionsOf<typeof CHANGES> {}

export const SERVICE = options({
  /** The name of the service. */
  name: storedName.required(),
  /** The instance's id, unique within the service. Default: a random UUID. */
  id: storedName.defaultText("a random UUID"),
  ...CHANGES.fields,
  /** Host name or IP address. */
  address: address.required(),
  /** A DYNAMIC instance disappears with its process. STATIC and PERMANENT instances outlive it. Default: "DYNAMIC". */
  serviceType: oneOf("DYNAMIC", "STATIC", "PERMANENT", "DYNAMIC_SEQUENTIAL").default("DYNAMIC"),
});
/** Describes an instance to register. Only `name` and `address` are required. */
export interface ServiceDescription extends OptionsOf<typeof SERVICE> {}

const INSTANCE = options({ ...SERVICE.fields, id: storedName.required() });

/**
 * Serialises an instance as Curator's JsonInstanceSerializer does, with the same field order. Older Curator versions
 * reject unknown fields, so `enabled` is omitted when it is true, as it is by default in Curator.
 */
export function formatInstance(instance: ServiceInstance): string {
  INSTANCE.given(instance, "formatInstance");
  const { name, id, address, port, sslPort, payload, registrationTimeUTC } = instance;
  const { serviceType, uriSpec, enabled } = instance;
  const fields = {
    name,
    id,
    address,
    port,
    sslPort,
    payload,
    registrationTimeUTC,
    serviceType,
    uriSpec,
    ...(enabled ? {} : { enabled }),
  };
  return JSON.stringify(fields);
}

/**
 * Parses an instance from Curator's JSON. Missing fields get their defaults, and unknown fields are dropped.
 * @throws MisuseError if the text is not JSON, or lacks `name` or `id`
 */
export function parseInstance(text: string): ServiceInstance {
  string.check(text, "parseInstance", "text");
  let fields: Partial<ServiceInstance>;
  try {
    fields = JSON.parse(text) as Partial<ServiceInstance>;
  } catch (cause) {
    throw new MisuseError(`not the JSON of a service instance: ${(cause as Error).message}`);
  }
  if (typeof fields?.name !== "string" || typeof fields.id !== "string")
    throw new MisuseError("the JSON of a service instance needs the string fields name and id");
  return completed({ ...fields, name: fields.name, address: fields.address ?? "" }, 0);
}

function completed(given: ServiceDescription, now: number): ServiceInstance {
  return {
    name: given.name,
    id: given.id ?? crypto.randomUUID(),
    address: given.address,
    port: given.port ?? null,
    sslPort: given.sslPort ?? null,
    payload: given.payload ?? null,
    registrationTimeUTC: given.registrationTimeUTC ?? now,
    serviceType: given.serviceType ?? "DYNAMIC",
    uriSpec: given.uriSpec ?? null,
    enabled: given.enabled ?? true,
  };
}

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
export class ServiceDiscovery implements AsyncDisposable {
  /** The base path of the registry. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: ErrorOptions;
  readonly #registered = new Set<Registration>();
  readonly #cache: TreeCache;

  constructor(client: Client, path: string, options: ErrorOptions = {}) {
    checkClientAndPath("ServiceDiscovery", client, path);
    this.path = path;
    this.#client = client;
    this.#options = ERRORS.given(options, "ServiceDiscovery");
    this.#cache = new TreeCache(client, path, { depth: 2 });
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
  async register(service: ServiceDescription, options: WaitOptions = {}): Promise<Registration> {
    const given = WAIT.given(options, "ServiceDiscovery.register");
    SERVICE.given(service, "ServiceDiscovery.register");
    const instance = completed(service, Date.now());
    if (instance.serviceType === "DYNAMIC_SEQUENTIAL")
      throw new MisuseError("DYNAMIC_SEQUENTIAL instances can be read, not registered: use DYNAMIC");
    const path = childOf(childOf(this.path, instance.name), instance.id);
    const node = new PersistentNode(this.#client, path, {
      data: formatInstance(instance),
      mode: instance.serviceType === "DYNAMIC" ? "ephemeral" : "persistent",
      onClose: instance.serviceType === "PERMANENT" ? "leave" : "delete",
      onError: this.#options.onError,
    });
    const registration = new Registration(instance, node, () => this.#registered.delete(registration));
    this.#registered.add(registration);
    await node.start(given);
    // A persistent znode may be left from an earlier registration, with a stale address.
    if (instance.serviceType !== "DYNAMIC") await node.setData(formatInstance(instance), given);
    return registration;
  }

  /** Names of the services that have been registered. */
  names(): string[] {
    return this.#cache.children();
  }

  /** Returns the current instances of a service, including disabled ones. Znodes with invalid JSON are skipped. */
  instances(name: string): ServiceInstance[] {
    string.check(name, "ServiceDiscovery.instances", "name");
    const service = childOf(this.path, name);
    return this.#cache.children(service).flatMap((id) => {
      try {
        return [parseInstance(textOf(this.#cache.get(childOf(service, id))?.data ?? null))];
      } catch {
        return [];
      }
    });
  }

  /** Returns an enabled instance of a service, chosen round robin, or undefined if there is none. */
  pick(name: string): ServiceInstance | undefined {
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

/** One instance that this process has registered. */
export class Registration implements AsyncDisposable {
  #instance: ServiceInstance;
  readonly #node: PersistentNode;
  readonly #forget: () => void;

  /** @internal */
  constructor(instance: ServiceInstance, node: PersistentNode, forget: () => void) {
    this.#instance = instance;
    this.#node = node;
    this.#forget = forget;
  }

  /** The current description of the instance. */
  get instance(): ServiceInstance {
    return this.#instance;
  }

  /** Updates fields of the instance. Its name, id and type cannot be changed. */
  async update(changes: ServiceChanges): Promise<void> {
    const given = Object.entries(CHANGES.given(changes, "Registration.update"));
    const defined = given.filter(([, value]) => value !== undefined);
    this.#instance = { ...this.#instance, ...Object.fromEntries(defined) };
    await this.#node.setData(formatInstance(this.#instance));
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

import {
  anything,
  boolean,
  integer,
  listOf,
  type OptionsOf,
  oneOf,
  options,
  parts,
  type Schema,
  string,
  typed,
} from "../../base/arguments/index.ts";
import { decodeJson, encodeJson } from "../../base/values/codecs.ts";
import { splitMembers } from "../../base/values/json-text.ts";
import { MisuseError } from "../../client/index.ts";
import { validatePath } from "../../protocol/path.ts";
import { utf8 } from "../shared/znode-path.ts";

/**
 * The lifetime of a registration. A `DYNAMIC` instance disappears with its session, while `STATIC` and `PERMANENT` ones
 * stay until they are removed. `DYNAMIC_SEQUENTIAL` instances can be read but not registered.
 */
export type ServiceType = "DYNAMIC" | "STATIC" | "PERMANENT" | "DYNAMIC_SEQUENTIAL";

/** One running copy of a service; the fields are those of Curator's JSON. */
export interface ServiceInstance<T = unknown> {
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
  readonly payload: T;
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
/** Some programs use -1 for "no port". */
const port = integer({ from: -1, to: 65_535 });
/** Curator writes null if it finds no address. */
const address = typed<string>("a string", (value) => value === null || string.issueOf(value) === undefined);
/** A name with slashes is stored in deeper znodes, where {@link ServiceDiscovery.instances} does not look. */
const storedName = typed<string>(
  "a znode's name, or a relative path",
  (value) => typeof value === "string" && value !== "" && validatePath(`/${value}`) === undefined,
);

export const CHANGES = options({
  /** Host name or IP address. */
  address,
  /** The plaintext port, or null if there is none. Default: null. */
  port: port.orNull().default(null, "null"),
  /** The TLS port, or null if there is none. Default: null. */
  sslPort: port.orNull().default(null, "null"),
  /** Any JSON value. Java programs expect an object with its class name in `@class`. Default: null. */
  payload: anything.default(null, "null"),
  /** The time of registration, in milliseconds since 1970. Default: now. */
  registrationTimeUTC: integer().defaultText("now"),
  /** A template for building the instance's URI, or null if there is none. Default: null. */
  uriSpec: uriSpec.orNull().default(null, "null"),
  /** False if the instance is registered but should not be used. Default: true. */
  enabled: boolean.default(true),
});
/** The fields that {@link Registration.update} can change. */
export interface ServiceChanges<T = unknown> extends OptionsOf<typeof CHANGES> {
  /** Any JSON value, or one that matches the registry's schema. */
  readonly payload?: T | undefined;
}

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
export interface ServiceDescription<T = unknown> extends OptionsOf<typeof SERVICE> {
  /** Any JSON value, or one that matches the registry's schema. Default: null. */
  readonly payload?: T | undefined;
}

const INSTANCE = options({ ...SERVICE.fields, id: storedName.required() });

/**
 * Serialises an instance as Curator's JsonInstanceSerializer does, with the same field order. Older Curator versions
 * reject unknown fields, so `enabled` is omitted when it is true, as it is by default in Curator.
 */
export function formatInstance(instance: ServiceInstance): string {
  INSTANCE.validate(instance, "formatInstance");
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
  return encodeJson(fields, "formatInstance");
}

/**
 * Parses an instance from Curator's JSON. Missing fields get their defaults, and unknown fields are dropped.
 * @throws MisuseError if the text is not JSON, or lacks `name` or `id`
 * @throws InvalidDataError if an integer would be rounded
 */
export function parseInstance(text: string): ServiceInstance {
  string.check(text, "parseInstance", "text");
  const instance = parseLeniently(text);
  return { ...instance, payload: decodeJson("", payloadIn("", text)) };
}

/**
 * Returns the payload's own text, from the JSON of an instance. @internal
 * @throws InvalidDataError if the time of registration would be rounded
 */
export function payloadIn(path: string, text: string): Uint8Array {
  const members = splitMembers(text);
  decodeJson(path, utf8(members.get("registrationTimeUTC") ?? "0"));
  return utf8(members.get("payload") ?? "null");
}

/** Like {@link parseInstance}, for callers that do not use the numbers in the payload, which may be rounded. @internal */
export function parseLeniently(text: string): ServiceInstance {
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

/** Fills in the defaults. */
export function completed(provided: ServiceDescription, now: number): ServiceInstance {
  return {
    name: provided.name,
    id: provided.id ?? crypto.randomUUID(),
    address: provided.address,
    port: provided.port ?? null,
    sslPort: provided.sslPort ?? null,
    payload: provided.payload ?? null,
    registrationTimeUTC: provided.registrationTimeUTC ?? now,
    serviceType: provided.serviceType ?? "DYNAMIC",
    uriSpec: provided.uriSpec ?? null,
    enabled: provided.enabled ?? true,
  };
}

import querystring from "node:querystring";
import { childOf, nameOf, parentOf, validatePath } from "../protocol/path.ts";
import type { DubboCategory } from "../recipes/discovery/dubbo-registry.ts";
import { parseLeniently, type ServiceInstance } from "../recipes/discovery/service-instance.ts";
import { isUpForSpring } from "../recipes/discovery/spring-status.ts";
import { textOf } from "../recipes/shared/znode-path.ts";
import { APPLICATION_LIMITS } from "./limits.ts";
import { fieldsOf, hasAny, type Recognised, type Recogniser } from "./recogniser.ts";
import { type Place, previewable, type Source, type Znode } from "./source.ts";
import type { Instance } from "./types.ts";

const REGISTRY_NAME = /^(services?|(service[-_]?)?(discovery|registry))$/i;
/** No instance's JSON is shorter. */
const INSTANCE_BYTES_MIN = 40;
/** How many children are read to learn whether a znode is a service, and how many siblings for an empty one. */
const SAMPLES_MAX = 3;
const SIBLINGS_MAX = 20;
/** How many of the applications that provide one Dubbo interface are read. */
const MAPPED_MAX = 100;
const PROVIDERS: DubboCategory = "providers";
const CATEGORIES: readonly string[] = [
  PROVIDERS,
  "consumers",
  "routers",
  "configurators",
] satisfies DubboCategory[];

/** A service of `ServiceDiscovery`, Curator or Spring Cloud, which store each instance as JSON at `BASE/SERVICE/ID`. */
export const curatorService: Recogniser = async (source, place) => {
  const samples = samplesOf(place);
  const sampled = await readInstances(source, samples);
  if (sampled.length === 0) return undefined;
  const { znode, children, isLast } = place;
  const all = isLast ? children : await readChildren(source, znode);
  const rest = all.filter(({ name }) => !samples.some((sample) => sample.name === name));
  const read = previewable(rest);
  const instances = [...sampled, ...(await readInstances(source, read))];
  const unread = rest.length - read.length + (isLast ? 0 : Math.max(0, znode.children - all.length));
  source.hasGaps ||= place.denied.length > 0;
  // A child that has children is no instance, and may contain other applications.
  const leaves = all.filter((child) => child.children === 0).map(({ name }) => name);
  const own = leaves.length === all.length ? "all" : leaves;
  return { ...serviceOf(source, znode.path, instances, instances.length + unread), own };
};

/** A service of `DubboRegistry` or Dubbo, which name a znode after each provider's URL. */
export const dubboService: Recogniser = async (source, place) => {
  if (!hasAny(place, [PROVIDERS]) || !place.children.every(({ name }) => CATEGORIES.includes(name)))
    return undefined;
  const providers = (await source.parts(place, CATEGORIES)).get(PROVIDERS);
  const instances = (await readChildren(source, providers)).flatMap(({ name, path, owner, ctime }) => {
    const address = /^[\w-]+%3A%2F%2F(.+?)(%2F|%3F|$)/i.exec(name)?.[1]?.replace(/%3A/gi, ":");
    return address === undefined
      ? []
      : { path, address, isEnabled: true, session: owner ?? null, sinceMs: ctime };
  });
  const { path } = place.znode;
  const isEmpty =
    !providers?.children && (nameOf(parentOf(path) ?? "/") === "dubbo" || place.children.length > 1);
  if (instances.length === 0 && !isEmpty) return undefined;
  if (!isEmpty) return { ...serviceOf(source, path, instances, providers?.children ?? 0), own: CATEGORIES };
  const applications = await readMappedApplications(source, path);
  const count = applications.reduce((sum, { children }) => sum + children, 0);
  return {
    ...serviceOf(source, path, [], count),
    own: CATEGORIES,
    async rows() {
      const children = await Promise.all(applications.map((each) => readChildren(source, each)));
      return { instances: await readInstances(source, previewable(children.flat())) };
    },
  };
};

/**
 * A provider of Dubbo 3 may register only at `/services/APPLICATION`, while its consumers create an empty `providers`.
 * `/dubbo/mapping/INTERFACE` then names the applications, separated by commas. A registry group replaces both
 * `/services` and `/dubbo` by `/GROUP`, but Dubbo 3.0 replaces only `/dubbo`.
 */
async function readMappedApplications(source: Source, path: string): Promise<Znode[]> {
  const root = parentOf(path);
  if (root === undefined) return [];
  // Only the interface's own znode has an encoded name, which differs for the `$` of a nested interface.
  const mappingIn = (group: string): string =>
    childOf(childOf(group, "mapping"), querystring.unescape(nameOf(path)));
  if (validatePath(mappingIn(root)) !== undefined) return [];
  const mapping = await source.dataOf(await source.znode(mappingIn(root)));
  const names = new Set(
    textOf(mapping ?? null)
      .split(",", MAPPED_MAX)
      .map((name) => name.trim()),
  );
  names.delete("");
  if (names.size === 0) return [];
  const beside = (name: string): string => childOf(parentOf(root) ?? "/", name);
  // If the default group has this interface too, the instances in `/services` are its own.
  const isTaken = root !== beside("dubbo") && (await source.znode(mappingIn(beside("dubbo")))) !== undefined;
  const bases = isTaken ? [root] : [...new Set([beside("services"), root])];
  const paths = bases
    .flatMap((base) => [...names].map((name) => childOf(base, name)))
    .filter((each) => validatePath(each) === undefined);
  return (await Promise.all(paths.map((each) => source.znode(each)))).filter((each) => each !== undefined);
}

/** What shows that a znode is the base of a registry. */
export interface RegistryEvidence {
  /** The user has said so. */
  readonly isDeclared: boolean;
  /** One of its children is a service with instances. */
  readonly hasService: boolean;
}

/** Whether a znode could be a service without instances. */
export function isVacant({ children, bytes, kind }: Znode): boolean {
  return children === 0 && bytes === 0 && kind !== "ephemeral";
}

/** A service without instances is an empty znode, so only its place and its past tell it from any other. */
export function vacantService(
  source: Source,
  znode: Znode,
  { isDeclared, hasService }: RegistryEvidence,
): Recognised | undefined {
  if (!isVacant(znode)) return undefined;
  const isNamed = REGISTRY_NAME.test(nameOf(parentOf(znode.path) ?? "/"));
  // The parent of a lock is a container that has had children too.
  const hadMembers = znode.cversion > 0 && znode.kind !== "container";
  const signs = [isNamed, hasService, hadMembers].filter(Boolean).length;
  return isDeclared || signs >= 2 ? serviceOf(source.scope(), znode.path, [], 0) : undefined;
}

/** Whether a sibling of the znode is a service, for a znode that is read without its parent. */
export async function hasServiceBeside(source: Source, { path }: Znode): Promise<boolean> {
  const parentPath = parentOf(path);
  const parent = parentPath === undefined ? undefined : await source.znode(parentPath);
  if (parent === undefined || parent.children > APPLICATION_LIMITS.searchedMax) return false;
  const siblings = (await source.firstPlace(parent)).children.filter(
    ({ children }) => children > 0 && children <= APPLICATION_LIMITS.rowsMax,
  );
  for (const sibling of siblings.slice(0, SIBLINGS_MAX))
    if ((await readInstances(source, samplesOf(await source.firstPlace(sibling)))).length > 0) return true;
  return false;
}

function samplesOf({ children, isFirst }: Place): Znode[] {
  if (!isFirst) return [];
  const fitting = children.filter(({ children, bytes }) => children === 0 && bytes >= INSTANCE_BYTES_MIN);
  return previewable(fitting).slice(0, SAMPLES_MAX);
}

async function readChildren(source: Source, parent: Znode | undefined): Promise<Znode[]> {
  const all: Znode[] = [];
  if (!parent?.children) return all;
  for await (const { children } of source.places(parent))
    if (all.push(...children) >= APPLICATION_LIMITS.rowsMax) break;
  return all;
}

async function readInstances(source: Source, znodes: readonly Znode[]): Promise<Instance[]> {
  const data = await source.data(znodes);
  return znodes.flatMap(({ path, owner, ctime }) => {
    const instance = instanceOf(data.get(path));
    if (instance === undefined) return [];
    const { address, id, port, sslPort, enabled, payload } = instance;
    return {
      path,
      address: [address || id, port ?? sslPort].filter((part) => part !== null).join(":"),
      isEnabled: enabled !== false && isUpForSpring(payload),
      session: owner ?? null,
      sinceMs: ctime,
    };
  });
}

function instanceOf(data: Uint8Array | undefined): ServiceInstance | undefined {
  // The parser needs only a name and an id, which much other JSON has too.
  const { serviceType, name, id } = fieldsOf<ServiceInstance>(data);
  return [serviceType, name, id].every((field) => typeof field === "string")
    ? parseLeniently(textOf(data!))
    : undefined;
}

function serviceOf(source: Source, path: string, instances: readonly Instance[], count: number): Recognised {
  const disabled = instances.filter(({ isEnabled }) => !isEnabled).length;
  return {
    own: [],
    application: {
      kind: "service",
      path,
      problems: count === 0 && !source.hasGaps ? [{ code: "no-instances", message: "No instances" }] : [],
      warnings: count > 0 && disabled === count ? ["All instances are disabled"] : [],
      isComplete: !source.hasGaps,
      instances: count,
      disabled,
    },
    rows: async () => ({ instances }),
  };
}

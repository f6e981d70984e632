import { MembershipError, type ServerSpec } from "../../core/quorum/membership.ts";
import { formatServerLine, parseServerLine } from "../../core/quorum/server-line.ts";
import type { JoiningConfig } from "../config.ts";
import { fullPath } from "../full-path.ts";
import type { ValuesOf } from "../option.ts";
import { isEnsembleKey, type OptionReader } from "../option-reader.ts";
import type { joiningOptions } from "../schema/joining-options.ts";
import { schema } from "../schema.ts";
import { type FileSettings, readSettings } from "../settings.ts";
import { isAnyAddress } from "./resolve-client-ports.ts";
import type { EnsembleSources, ServerId } from "./resolve-ensemble.ts";

/** The file in `dataDir` that takes the place of zoo.cfg for the ensemble lines of a server with `member.seeds`. */
const MEMBERS_FILE = "members.cfg";

type JoiningValues = ValuesOf<typeof joiningOptions>;

/** Reads the `member.*` keys. Returns the sources of the ensemble's settings as these keys change them. */
export function resolveJoining(
  sources: EnsembleSources,
  reader: OptionReader,
): { readonly joining: JoiningConfig | null; readonly sources: EnsembleSources } {
  const values = reader.section(schema.joining);
  const { seeds, bootstrapUntilMs, authFile, authScheme } = values;
  if (seeds.length === 0) {
    const stray = reader.find(schema.joining.address) ?? reader.find(schema.joining.id);
    if (stray !== undefined && stray.value !== "") reader.reject(stray, `${stray.key} needs member.seeds`);
    return { joining: null, sources };
  }
  checkSeeds(seeds, reader);
  const own = ownLine(values, sources.serverId, reader);
  if (own === undefined || sources.dataDir === null) return { joining: null, sources };
  const membersFile = fullPath(sources.dataDir, MEMBERS_FILE);
  const { membersFrom, ...lines } = ensembleLines(own, membersFile, sources);
  const usesTls = values.usesTls ?? own.client === null;
  return {
    joining: { seeds, bootstrapUntilMs, authFile, authScheme, own, usesTls, membersFile, membersFrom },
    sources: { ...sources, ...lines, serverId: own.id, implied: impliedOptions(lines.settings, reader) },
  };
}

function checkSeeds(seeds: readonly string[], reader: OptionReader): void {
  const wrong = seeds.find((seed) => {
    const port = Number(/^(?:\[[\w:.%]+\]|[\w.-]+):(\d{1,5})$/.exec(seed)?.[1]);
    return !(port >= 1 && port <= 65_535);
  });
  if (wrong === undefined) return;
  reader.reject(reader.find(schema.joining.seeds)!, `${wrong} is not host:port`, {
    advice: "Write client addresses, such as zk1:2181,zk2:2181,zk3:2181",
  });
}

function ownLine(values: JoiningValues, myid: ServerId, reader: OptionReader): ServerSpec | undefined {
  const advice = "Such a line looks like member.address=zk4.example.org:2888:3888;2181";
  if (values.address === null) {
    reader.missing("member.address", { reason: "member.seeds needs member.address", advice });
    return undefined;
  }
  try {
    const line = parseServerLine(0, values.address, reader.read(schema.multiAddress.isEnabled));
    if (line.client === null && line.secureClient === null)
      throw new MembershipError("it has no client port");
    if (line.addresses.some(({ host }) => host === "" || isAnyAddress(host)))
      throw new MembershipError("it needs a host at which the other servers reach this one");
    if (line.peerType === "observer") throw new MembershipError("the role belongs in member.role");
    const id = ownId(values.id, line.addresses[0]!.host, myid, reader);
    const peerType = values.role === "voter" ? "participant" : "observer";
    return id === undefined ? undefined : { ...line, id, peerType };
  } catch (error) {
    if (!(error instanceof MembershipError)) throw error;
    reader.reject(reader.find(schema.joining.address)!, error.message, { advice });
    return undefined;
  }
}

function ownId(text: string | null, host: string, myid: ServerId, reader: OptionReader): number | undefined {
  if (text === null) {
    const problem = {
      reason: "member.seeds needs member.id or the file myid",
      advice: "Add a line member.id=N",
    };
    if (myid === "none") reader.missing("member.id", problem);
    return typeof myid === "number" ? myid : undefined;
  }
  const reject = (reason: string, advice: string): undefined =>
    void reader.reject(reader.find(schema.joining.id)!, reason, { advice });
  const form = /^(?:(\d{1,9})|host(?:\+(\d{1,9}))?)$/.exec(text);
  if (form === null) return reject("is not a server id", "Write a number, host or host+1");
  const digits = form[1] ?? /^[a-z][\w-]*?(\d{1,9})(?:\.|$)/i.exec(host)?.[1];
  if (digits === undefined)
    return reject(`the first label of ${host} does not end in a number`, "Write a number");
  const id = Number(digits) + Number(form[2] ?? 0);
  if (typeof myid !== "number" || myid === id) return id;
  return reject(
    `this is server ${id}, but myid in dataDir contains ${myid}`,
    "Check that this is the right disk",
  );
}

/** The stored lines come first. Those of zoo.cfg count once, when a member with data begins to use `member.seeds`. */
function ensembleLines(
  own: ServerSpec,
  membersFile: string,
  { configFile, settings, readFile }: EnsembleSources,
): Pick<EnsembleSources, "configFile" | "settings"> & Pick<JoiningConfig, "membersFrom"> {
  const hasLines = (file: FileSettings): boolean =>
    [...file.keys()].some(isEnsembleKey) || Boolean(file.get("dynamicConfigFile")?.value);
  const stored = readSettings(membersFile, readFile(membersFile) ?? new Uint8Array(0));
  if (hasLines(stored)) return { configFile: membersFile, settings: stored, membersFrom: "members.cfg" };
  if (hasLines(settings)) return { configFile, settings, membersFrom: "zoo.cfg" };
  const key = `server.${own.id}`;
  const value = formatServerLine({ ...own, peerType: "participant" });
  const alone: FileSettings = new Map([[key, { key, value, origin: { kind: "entry" } }]]);
  return { configFile: null, settings: alone, membersFrom: "none" };
}

function impliedOptions(lines: FileSettings, reader: OptionReader): NonNullable<EnsembleSources["implied"]> {
  const { allowsReconfig, bindRetries } = schema.ensemble;
  const reconfig = reader.find(allowsReconfig);
  if (reconfig?.value.toLowerCase() === "false")
    reader.reject(reconfig, "member.seeds needs reconfig", { advice: "Remove this line" });
  return {
    allowsReconfig: true,
    allowsStandalone: false,
    dynamicConfigFile: lines.get("dynamicConfigFile")?.value || null,
    // The server's own name may not resolve yet, or may still have the address of its predecessor.
    ...(reader.find(bindRetries) === undefined && { bindRetries: 0 }),
  };
}

import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { parseWholeUnits } from "../../../../base/duration.ts";
import { shellWords } from "../../../../base/shell-words.ts";
import { oneLineJson } from "../../../../base/text.ts";
import { parseIpAddress } from "../../../../core/auth/ip-address.ts";
import { ExitCode } from "../../../../server/startup/exit-code.ts";
import {
  ADMIN,
  AUTHORITIES,
  type EnsemblePlan,
  folderOf,
} from "../../../../tools/apply/directory/ensemble-plan.ts";
import { updateHostFolders } from "../../../../tools/apply/directory/host-folders.ts";
import { savedPlan } from "../../../../tools/apply/directory/saved-plan.ts";
import { CertificateFolders } from "../../../../tools/certs/certificate-folders.ts";
import { type Certified, startsAfter } from "../../../../tools/certs/certified.ts";
import { CertsError } from "../../../../tools/certs/certs-error.ts";
import { CA_FOLDER, REVOCATION_FILE } from "../../../../tools/certs/file-names.ts";
import { formatTable } from "../../../../tools/table.ts";
import type { Variables } from "../../../installation/script-environment.ts";
import type { Output } from "../../../print/output.ts";
import { withExitCode } from "../../init/directory-errors.ts";
import { requireLoadedEnsemble } from "../../init/loaded-ensemble.ts";
import { clientSettings, serverSettings } from "./settings-text.ts";

/** The options of `menagerie certs …`, as given on the command line. */
export interface CertsOptions {
  readonly json?: boolean;
  readonly dir: string;
  readonly days?: string;
  /** Where the files will be on the machine that they are for. */
  readonly at?: string;
  /** The name of the CA. */
  readonly name?: string;
}

export type CertsVerb = "init" | "server" | "client" | "renew" | "revoke" | "list";

const DAYS_MAX = 36_500;
const NAME_CHARACTERS_MAX = 64;
/** A certificate is due for renewal when this share of its lifetime is left. */
const DUE = 1 / 3;
const HOST = /^(\*\.)?[a-z\d_]([\w-]*[a-z\d_])?(\.[a-z\d_]([\w-]*[a-z\d_])?)*\.?$/i;

/** `menagerie certs VERB ARGS`: manages a private CA and its certificates. Resolves with the exit code. */
export function certs(
  verb: CertsVerb,
  args: readonly string[],
  options: CertsOptions,
  output: Output,
  nowMs: number = Date.now(),
  variables: Variables = {},
): number {
  try {
    if (options.dir === "") throw new CertsError("--dir is empty: name a directory");
    const { directories, ensemble } = locate(resolve(options.dir), verb);
    if (ensemble !== undefined && verb !== "list") requireLoadedEnsemble(ensemble, variables);
    const authorities = directories.map((directory) => new CertificateFolders(directory, nowMs));
    const print = (text: string): void => output.out(`${text}\n`);
    // A shell completes the name of a folder with a slash.
    const names = verb === "server" || verb === "client" ? args : args.map((name) => basename(name));
    VERBS[verb]({ folders: authorities[0]!, authorities, ensemble, args: names, options, nowMs, print });
    return 0;
  } catch (error) {
    const isOfSystem = error instanceof Error && "syscall" in error;
    if (!isOfSystem && !(error instanceof CertsError)) throw withExitCode(error);
    output.err(`${isOfSystem ? `the files in ${options.dir} cannot be kept: ` : ""}${error.message}\n`);
    return ExitCode.invalidInvocation;
  }
}

/** The directory of an ensemble from `init` stands for both of its CAs, the clients' first. */
function locate(
  directory: string,
  verb: CertsVerb,
): { directories: string[]; ensemble: EnsemblePlan | undefined } {
  const whole = verb === "init" || existsSync(join(directory, CA_FOLDER)) ? undefined : savedPlan(directory);
  if (whole !== undefined)
    return { directories: AUTHORITIES.map(({ source }) => join(directory, source)), ensemble: whole };
  const isPart = AUTHORITIES.some(({ source }) => source === basename(directory));
  return { directories: [directory], ensemble: isPart ? savedPlan(dirname(directory)) : undefined };
}

/** The CAs with the names that each has issued. A name that none has issued fails before anything is changed. */
function issuersOf(
  { authorities, folders, args }: Call,
  includesDeleted = false,
): [CertificateFolders, string[]][] {
  const issuers = authorities.map((each): [CertificateFolders, string[]] => [
    each,
    args.filter(
      (name) =>
        name === CA_FOLDER || each.has(name) || (includesDeleted && each.register.issuedTo(name).length > 0),
    ),
  ]);
  for (const name of args) if (!issuers.some(([, names]) => names.includes(name))) folders.find(name);
  return issuers.filter(([, names]) => args.length === 0 || names.length > 0);
}

interface Call {
  /** The first of `authorities`. */
  readonly folders: CertificateFolders;
  readonly authorities: readonly CertificateFolders[];
  readonly ensemble: EnsemblePlan | undefined;
  readonly args: readonly string[];
  readonly options: CertsOptions;
  readonly nowMs: number;
  readonly print: (text: string) => void;
}

const VERBS: Readonly<Record<CertsVerb, (call: Call) => void>> = {
  init,
  server,
  client,
  renew,
  revoke,
  list,
};

function init({ folders, options: { name = "ZooKeeper authority", days }, print }: Call): void {
  if (name === "" || name.length > NAME_CHARACTERS_MAX)
    throw new CertsError(`--name must have 1 to ${NAME_CHARACTERS_MAX} characters`);
  const ca = folders.makeCa(name, daysIn(days) ?? 3650);
  print(`${folders.directory}/${CA_FOLDER}: a CA, valid until ${endOf(ca)}.`);
  print("Anyone with its key.pem can make certificates that your servers trust. Keep it off the servers.");
}

function server({ folders, ensemble, args: hosts, options, nowMs, print }: Call): void {
  for (const host of hosts) {
    const isAddress = /^[\d.]+$|:/.test(host);
    if (isAddress ? parseIpAddress(host) === undefined || /[%+]/.test(host) : !HOST.test(host))
      throw new CertsError(`"${host}" is neither a host name nor an address`);
  }
  const [first = ""] = hosts;
  if (first.startsWith("*")) throw new CertsError(`"${first}" is for many servers: name one of them first`);
  // Windows has no colon in names of files.
  const made = folders.make(first.replaceAll(":", "-"), "server", hosts, daysIn(options.days) ?? 365);
  if (ensemble !== undefined) updateHostFolders(ensemble, nowMs);
  reportCreated(made, { folders, ensemble, options, print });
}

function client({ folders, ensemble, args: [name = ""], options, print }: Call): void {
  if (!/^\w[\w.-]*$/.test(name) || name.length > NAME_CHARACTERS_MAX)
    throw new CertsError(
      `"${name}" cannot be the name of a client: letters, digits, "_", "-" and "." can, ${NAME_CHARACTERS_MAX} at the most`,
    );
  reportCreated(folders.make(name, "client", [], daysIn(options.days) ?? 365), {
    folders,
    ensemble,
    options,
    print,
  });
}

/** Renews the named certificates, or all that are due. */
function renew(call: Call): void {
  const { ensemble, nowMs, print } = call;
  if (call.args.length === 0) for (const folders of call.authorities) requireStartedCa(folders, call);
  const results = issuersOf(call).map(([folders, args]) => renewIn({ ...call, folders, args }));
  const renewed = results.flatMap((result) => result.renewed);
  const redated = call.args.length === 0 ? call.authorities.filter((each) => each.redateList()) : [];
  for (const { directory } of redated)
    print(`${join(directory, CA_FOLDER, REVOCATION_FILE)} was dated in the future, and is signed again.`);
  if (renewed.length + redated.length === 0) print("No certificate is due.");
  else if (ensemble === undefined) print("Copy the new files to the machines that they are for.");
  else {
    const clients = renewed
      .filter(({ use, name }) => use === "client" && name !== ADMIN)
      .map(({ name }) => name);
    if (clients.length > 0)
      print(
        "If this directory has other copies, first run menagerie apply, which names any certificate that they have revoked.\n" +
          `Copy the new files of ${clients.join(", ")} to the machines that they are for.`,
      );
    if (renewed.some(({ name }) => name === ADMIN))
      print("Import the administrator's new keystore.p12 into your browser.");
    if (redated.length > 0 || renewed.some(({ use }) => use !== "client"))
      print(updateHostFolders(ensemble, nowMs).join("\n"));
  }
  if (call.args.length === 0) warn(results.flatMap(({ problems }) => problems));
}

/** With a clock that was reset, everything seems to start in the future, and a renewal would issue expired certificates. */
function requireStartedCa(folders: CertificateFolders, { options, nowMs }: Call): void {
  const { certificate } = folders.find(CA_FOLDER);
  if (startsAfter(certificate, nowMs))
    throw new CertsError(
      `the CA is not valid before ${certificate.validFrom}, and this machine's time is ${new Date(nowMs).toUTCString()}. ` +
        `Nothing was renewed. If that time is right, run: ${shellWords("menagerie", "certs", "renew", CA_FOLDER, "--dir", options.dir)}`,
    );
}

function renewIn({ folders, authorities, args: names, options, nowMs, print }: Call): {
  renewed: Certified[];
  problems: string[];
} {
  const prefix = authorities.length > 1 ? `${basename(folders.directory)}/` : "";
  const days = daysIn(options.days);
  const { found: all, problems } = everybody(folders);
  const found = all.filter(({ certificate }) => !folders.register.isRevoked(certificate));
  const due = found.filter((one) => isDue(one, nowMs));
  const chosen = new Set(
    (names.length === 0 ? due : names.map((name) => folders.find(name))).map(({ name }) => name),
  );
  // A renewed CA changes every trust store. It is first in the list, so it is renewed first.
  const renewed = (chosen.has(CA_FOLDER) ? found.map((one) => one.name) : [...chosen]).map((name) => {
    const one = folders.renew(name, chosen.has(name) ? days : undefined);
    print(`${prefix}${name}: valid until ${endOf(one)}`);
    return one;
  });
  return { renewed, problems };
}

function revoke(call: Call): void {
  const { ensemble, args, print } = call;
  const issuers = issuersOf(call, true);
  // Early releases recorded no certificates, so only a readable key store shows what to revoke.
  for (const [folders, names] of issuers)
    for (const name of names) if (folders.register.issuedTo(name).length === 0) folders.find(name);
  // By an entry that the hosts lack, `apply` knows to revoke what other copies of the directory have issued too.
  if (ensemble !== undefined)
    for (const [folders, names] of issuers) folders.register.reserveSerialNumbers(names);
  const validBefore = issuers.map(([folders]) => validNamesIn(folders));
  const [path] = issuers.map(([folders, names]) => folders.revoke(names));
  const isKeyUnknown = (folders: CertificateFolders, name: string): boolean =>
    !folders.register.issuedTo(name).some(({ keyId }) => keyId);
  const unreadable = issuers.flatMap(([folders, names]) =>
    folders
      .recordHolders()
      .filter((name) => names.includes(name) && (folders.has(name) || isKeyUnknown(folders, name)))
      .map((name) => join(folders.directory, name)),
  );
  for (const name of args)
    if (!unreadable.some((folder) => basename(folder) === name)) print(`${name}: revoked`);
  // A copied folder keeps its key through renewals, so revoking the copy also revokes the original.
  for (const [at, [folders]] of issuers.entries()) {
    const valid = validNamesIn(folders);
    for (const name of validBefore[at]!.filter((each) => !valid.includes(each) && !args.includes(each)))
      print(`Also revoked: ${join(folders.directory, name)}, which has a revoked key.`);
  }
  for (const [folders, names] of issuers)
    for (const name of names)
      if (!folders.has(name) && isKeyUnknown(folders, name) && !folders.recordHolders().includes(name))
        print(
          `Warning: the key of ${name} is not recorded, so another copy of this CA can still renew it. Revoke it in every copy.`,
        );
  if (args.length === 0)
    print("No name was given, so nothing was revoked. The list has only earlier revocations.");
  distributeList(call, issuers, path!);
  warn(unreadable.map(unreadableText));
}

function validNamesIn(folders: CertificateFolders): string[] {
  const { found } = everybody(folders);
  return found.filter(({ certificate }) => !folders.register.isRevoked(certificate)).map(({ name }) => name);
}

function unreadableText(folder: string): string {
  return `the key store in ${folder} cannot be read, and its key is not recorded. Make it readable and revoke it again, because its latest certificate may still be valid.`;
}

/** Updates the hosts' folders, if there are any, and says how the list at `path` takes effect. */
function distributeList(
  { ensemble, nowMs, print }: Call,
  issuers: readonly [CertificateFolders, string[]][],
  path: string,
): void {
  if (ensemble === undefined) {
    print(`Copy ${path} to every server. If this CA signs the clients, name it in ssl.crl.location.`);
    print(
      "Do the same under ssl.quorum only if it signs the members. Run menagerie check before you restart a server.",
    );
    return;
  }
  if (issuers.some(([folders]) => folders.previous()?.hasKey === false))
    print("The key of the previous CA is lost, so its certificates work until menagerie apply --retire-cas.");
  const inUse = [ADMIN, ...ensemble.hosts.map(folderOf)];
  const replacements = issuers.flatMap(([folders, names]) =>
    names
      .filter((name) => inUse.includes(name) && folders.has(name))
      .map((name) => replacementOf(folders.find(name), folders.directory)),
  );
  if (replacements.length > 0)
    print(
      [
        "The ensemble itself uses what you have revoked. Unless that is a removed member, first issue new keys:",
        ...replacements,
      ].join("\n  "),
    );
  print(updateHostFolders(ensemble, nowMs).join("\n"));
}

/** The commands that give a server or the administrator a new key. */
function replacementOf({ name, use, hosts }: Certified, directory: string): string {
  const create = ["menagerie", "certs", use, ...(use === "server" ? hosts : [name]), "--dir", directory];
  return `${shellWords("rm", "-r", join(directory, name))} && ${shellWords(...create)} >/dev/null`;
}

function list({ folders, ensemble, args: [name], options, nowMs, print }: Call): void {
  if (name !== undefined && !options.json) {
    reportCreated(folders.find(name), { folders, ensemble, options, print });
    return;
  }
  const { found, problems } =
    name === undefined ? everybody(folders) : { found: [folders.find(name)], problems: [] };
  const rows = found.map((one) => {
    const state = folders.register.isRevoked(one.certificate) ? "revoked" : ageOf(one, nowMs);
    return [one.name, one.use === CA_FOLDER ? "" : one.use, endOf(one), state, one.hosts.join(" ")];
  });
  if (options.json)
    for (const [name, use, until, state] of rows) {
      const { hosts } = found.find((one) => one.name === name)!;
      print(oneLineJson({ name, use: use || "ca", until, state: state || "valid", hosts }));
    }
  else for (const line of formatTable([["NAME", "FOR", "UNTIL", "", "HOSTS"], ...rows])) print(line);
  warn(problems);
}

function warn(problems: readonly string[]): void {
  if (problems.length > 0) throw new CertsError(problems.join("\n"));
}

/** Reads all folders. A damaged one is reported and does not stop the others. */
function everybody(folders: CertificateFolders): { found: Certified[]; problems: string[] } {
  const found: Certified[] = [];
  const problems: string[] = [];
  for (const name of folders.names()) {
    try {
      found.push(folders.find(name));
    } catch (error) {
      if (!(error instanceof CertsError)) throw error;
      problems.push(error.message);
    }
  }
  return { found, problems };
}

/** Prints where the files are and how to configure the program that uses them. */
function reportCreated(
  one: Certified,
  { folders, ensemble, options, print }: Pick<Call, "folders" | "ensemble" | "options" | "print">,
): void {
  const { name, use } = one;
  const folder = resolve(folders.directory, name);
  const head = `${folder}: valid until ${endOf(one)}.`;
  const there = (options.at ?? folder).replace(/[\\/]+$/, "").replaceAll("\\", "/");
  if (use === CA_FOLDER) print(head);
  // All of it can be appended to a zoo.cfg.
  else if (use === "server")
    print(`# ${head} These files belong on the server.\n${serverSettings(there, ensemble?.ports.client)}`);
  else {
    const servers = everybody(folders).found.filter((other) => other.use === "server");
    const hosts =
      ensemble?.hosts.map((host) => host.name) ??
      (servers.length === 0 ? ["localhost"] : servers.map(({ hosts: [first] }) => first!));
    print(`${head} In ACLs: x509:CN=${name}\n\n${clientSettings(there, hosts, ensemble?.ports.client)}`);
  }
}

function endOf({ certificate }: Pick<Certified, "certificate">): string {
  return new Date(certificate.validTo).toISOString().slice(0, 10);
}

function ageOf(one: Certified, nowMs: number): string {
  if (startsAfter(one.certificate, nowMs)) return "not yet valid";
  if (Date.parse(one.certificate.validTo) < nowMs) return "expired";
  return isDue(one, nowMs) ? "due" : "";
}

function isDue({ certificate }: Certified, nowMs: number): boolean {
  const endMs = Date.parse(certificate.validTo);
  return startsAfter(certificate, nowMs) || endMs - nowMs < DUE * (endMs - Date.parse(certificate.validFrom));
}

function daysIn(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const days = parseWholeUnits(text, 86_400_000);
  if (days !== undefined && days >= 1 && days <= DAYS_MAX) return days;
  throw new CertsError(`--days is "${text}": it must be 1 to ${DAYS_MAX}`);
}

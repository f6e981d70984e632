import { resolve } from "node:path";
import { parseWholeUnits } from "../../base/duration.ts";
import { formatTable } from "../../base/table.ts";
import { parseIpAddress } from "../../core/auth/ip-address.ts";
import { ExitCode } from "../../server/startup/exit-code.ts";
import { CA_FOLDER, CertificateFolders, type Certified } from "../certs/certificate-folders.ts";
import { CertsError } from "../certs/certs-error.ts";
import { clientSettings, serverSettings } from "../certs/settings-text.ts";
import type { Output } from "../output.ts";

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
): number {
  try {
    if (options.dir === "") throw new CertsError("--dir is empty: name a directory");
    const folders = new CertificateFolders(resolve(options.dir), nowMs);
    VERBS[verb]({ folders, args, options, nowMs, print: (text) => output.out(`${text}\n`) });
    return 0;
  } catch (error) {
    const isOfSystem = error instanceof Error && "syscall" in error;
    if (!isOfSystem && !(error instanceof CertsError)) throw error;
    output.err(`${isOfSystem ? `the files in ${options.dir} cannot be kept: ` : ""}${error.message}\n`);
    return ExitCode.invalidInvocation;
  }
}

interface Call {
  readonly folders: CertificateFolders;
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

function server({ folders, args: hosts, options, print }: Call): void {
  for (const host of hosts) {
    const isAddress = /^[\d.]+$|:/.test(host);
    if (isAddress ? parseIpAddress(host) === undefined || /[%+]/.test(host) : !HOST.test(host))
      throw new CertsError(`"${host}" is neither a host name nor an address`);
  }
  const [first = ""] = hosts;
  if (first.startsWith("*")) throw new CertsError(`"${first}" is for many servers: name one of them first`);
  // Windows has no colon in names of files.
  const made = folders.make(first.replaceAll(":", "-"), "server", hosts, daysIn(options.days) ?? 365);
  reportCreated(made, { folders, options, print });
}

function client({ folders, args: [name = ""], options, print }: Call): void {
  if (!/^\w[\w.-]*$/.test(name) || name.length > NAME_CHARACTERS_MAX)
    throw new CertsError(
      `"${name}" cannot be the name of a client: letters, digits, "_", "-" and "." can, ${NAME_CHARACTERS_MAX} at the most`,
    );
  reportCreated(folders.make(name, "client", [], daysIn(options.days) ?? 365), { folders, options, print });
}

/** Renews the named certificates, or all that are due. */
function renew({ folders, args: names, options, nowMs, print }: Call): void {
  const days = daysIn(options.days);
  const { found: all, problems } = everybody(folders);
  const found = all.filter(({ certificate }) => !folders.isRevoked(certificate));
  const due = found.filter((one) => isDue(one, nowMs));
  const chosen = new Set(
    (names.length === 0 ? due : names.map((name) => folders.find(name))).map(({ name }) => name),
  );
  // A renewed CA changes every trust store. It is first in the list, so it is renewed first.
  for (const name of chosen.has(CA_FOLDER) ? found.map((one) => one.name) : chosen) {
    const renewed = folders.renew(name, chosen.has(name) ? days : undefined);
    print(`${name}: valid until ${endOf(renewed)}`);
  }
  print(
    chosen.size === 0 ? "No certificate is due." : "Copy the new files to the machines that they are for.",
  );
  if (names.length === 0) warn(problems);
}

function revoke({ folders, args: names, print }: Call): void {
  const path = folders.revoke(names);
  for (const name of names) print(`${name}: revoked`);
  print(`Copy ${path} to every server, and name it in ssl.crl.location and ssl.quorum.crl.location.`);
}

function list({ folders, args: [name], options, nowMs, print }: Call): void {
  if (name !== undefined && !options.json) {
    reportCreated(folders.find(name), { folders, options, print });
    return;
  }
  const { found, problems } =
    name === undefined ? everybody(folders) : { found: [folders.find(name)], problems: [] };
  const rows = found.map((one) => {
    const hasExpired = Date.parse(one.certificate.validTo) < nowMs;
    const age = hasExpired ? "expired" : isDue(one, nowMs) ? "due" : "";
    const state = folders.isRevoked(one.certificate) ? "revoked" : age;
    return [one.name, one.use === CA_FOLDER ? "" : one.use, endOf(one), state, one.hosts.join(" ")];
  });
  if (options.json)
    for (const [name, use, until, state] of rows) {
      const { hosts } = found.find((one) => one.name === name)!;
      print(JSON.stringify({ name, use: use || "ca", until, state: state || "valid", hosts }));
    }
  else for (const line of formatTable([["NAME", "FOR", "UNTIL", "", "HOSTS"], ...rows])) print(line);
  warn(problems);
}

function warn(problems: readonly string[]): void {
  if (problems.length > 0) throw new CertsError(problems.join("\n"));
}

/** Reads all folders. A damaged one is reported and does not stop the others. */
function everybody(folders: CertificateFolders): { found: Certified[]; problems: string[] } {
  const [found, problems]: [Certified[], string[]] = [[], []];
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
  { folders, options, print }: Pick<Call, "folders" | "options" | "print">,
): void {
  const { name, use } = one;
  const folder = resolve(folders.directory, name);
  const head = `${folder}: valid until ${endOf(one)}.`;
  const there = (options.at ?? folder).replace(/[\\/]+$/, "").replaceAll("\\", "/");
  if (use === CA_FOLDER) print(head);
  // All of it can be appended to a zoo.cfg.
  else if (use === "server") print(`# ${head} These files belong on the server.\n${serverSettings(there)}`);
  else {
    const servers = everybody(folders).found.filter((other) => other.use === "server");
    const hosts = servers.length === 0 ? ["localhost"] : servers.map(({ hosts: [first] }) => first!);
    print(`${head} In ACLs: x509:CN=${name}\n\n${clientSettings(there, hosts)}`);
  }
}

function endOf({ certificate }: Pick<Certified, "certificate">): string {
  return new Date(certificate.validTo).toISOString().slice(0, 10);
}

function isDue({ certificate: { validFrom, validTo } }: Certified, nowMs: number): boolean {
  const endMs = Date.parse(validTo);
  return endMs - nowMs < DUE * (endMs - Date.parse(validFrom));
}

function daysIn(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const days = parseWholeUnits(text, 86_400_000);
  if (days !== undefined && days >= 1 && days <= DAYS_MAX) return days;
  throw new CertsError(`--days is "${text}": it must be 1 to ${DAYS_MAX}`);
}

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { machine, tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../../support/free-port.ts";
import { until } from "../../support/until.ts";
import { REPOSITORY } from "./peers.ts";

/** How a test's KDC differs from the usual one. */
export interface KdcOptions {
  readonly realm?: string;
  /** The only encryption type of the realm, by MIT's name. */
  readonly encryptionType?: string;
}

/** A real MIT KDC on the loopback interface. All its files are temporary, and it makes no DNS look-ups. */
export class Kdc {
  readonly realm: string;
  readonly directory = mkdtempSync(join(tmpdir(), "interop-kdc-"));
  /** The value for `java.security.krb5.conf`. */
  readonly configFile = join(this.directory, "krb5.conf");
  /** The environment in which a process finds this KDC and the package `kerberos`. */
  readonly env: Readonly<Record<string, string>> = {
    NODE_PATH: join(REPOSITORY, ".cache/interop/kerberos/node_modules"),
    KRB5_CONFIG: this.configFile,
    KRB5_KDC_PROFILE: this.configFile,
    KRB5CCNAME: `FILE:${join(this.directory, "tickets")}`,
    KRB5RCACHEDIR: this.directory,
  };
  readonly #principals = new Set<string>();
  #process: ChildProcess | undefined;
  #fileCount = 0;

  constructor(port: number, { realm = "MENAGERIE.TEST", encryptionType = "aes256-cts" }: KdcOptions) {
    this.realm = realm;
    writeFileSync(this.configFile, configText(realm, port, this.directory, encryptionType));
    this.#run("/usr/sbin/kdb5_util", "create", "-s", "-W", "-P", "master-s3cr3t");
  }

  /** Starts the KDC's process, also after {@link pause}. */
  async start(): Promise<void> {
    const log = join(this.directory, "kdc.log");
    writeFileSync(log, "");
    const args = ["--pdeathsig", "KILL", "/usr/sbin/krb5kdc", "-n"];
    this.#process = spawn("setpriv", args, { env: { ...process.env, ...this.env }, stdio: "ignore" });
    await until(
      `the KDC starts (${log})`,
      () => readFileSync(log, "utf8").includes("commencing operation"),
      30_000,
    );
  }

  /** Runs a command of `kadmin`. */
  admin(...args: string[]): void {
    this.#run("/usr/sbin/kadmin.local", ...args);
  }

  /** Returns a new keytab with the current keys of the principals, and creates those that do not exist. */
  keytab(...principals: string[]): string {
    const file = this.#newPath("keytab");
    for (const principal of principals) {
      if (!this.#principals.has(principal)) this.admin("addprinc", "-randkey", principal);
      this.#principals.add(principal);
    }
    this.admin("ktadd", "-norandkey", "-k", file, ...principals);
    return file;
  }

  /** Runs `kinit` and returns the new ticket cache. */
  ticketCache(principal: string): string {
    const file = this.#newPath("tickets");
    this.#run("kinit", "-c", file, "-kt", this.keytab(principal), principal);
    return file;
  }

  /** Returns a section of a JAAS file that logs in with a keytab. */
  jaasSection(name: string, principal: string, keytab = this.keytab(principal)): string {
    return `${name} {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true keyTab="${keytab}" storeKey=true useTicketCache=false
  principal="${principal}@${this.realm}";
};
`;
  }

  /** Writes a file that is removed with the KDC, and returns its path. */
  write(text: string): string {
    const file = this.#newPath("conf");
    writeFileSync(file, text);
    return file;
  }

  /** Stops the process, but keeps the database. */
  async pause(): Promise<void> {
    if (this.#process?.kill("SIGKILL") === true) await once(this.#process, "exit");
    this.#process = undefined;
  }

  /** Stops the process and removes all files. */
  async stop(): Promise<void> {
    await this.pause();
    rmSync(this.directory, { recursive: true, force: true });
  }

  #newPath(extension: string): string {
    return join(this.directory, `${++this.#fileCount}.${extension}`);
  }

  #run(program: string, ...args: string[]): void {
    execFileSync(program, args, { env: { ...process.env, ...this.env }, stdio: "pipe" });
  }
}

/** Starts a KDC. Call {@link Kdc.stop} at the end. */
export async function startKdc(options: KdcOptions = {}): Promise<Kdc> {
  const kdc = new Kdc(await freePort(), options);
  await kdc.start();
  return kdc;
}

/** The environment of a process whose time of day is off by `offset`, such as `+1h`. */
export function shiftedClock(offset: string): Record<string, string> {
  return {
    // The package `kerberos` would load its library with RTLD_DEEPBIND, and the library would see the real clock.
    LD_PRELOAD: `/usr/lib/${machine()}-linux-gnu/faketime/libfaketimeMT.so.1 libgssapi_krb5.so.2`,
    FAKETIME: offset,
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    FAKETIME_FORCE_MONOTONIC_FIX: "0",
  };
}

function configText(realm: string, port: number, directory: string, encryptionType: string): string {
  return `[libdefaults]
  default_realm = ${realm}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_uri_lookup = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
  permitted_enctypes = ${encryptionType}
[realms]
  ${realm} = {
    kdc = 127.0.0.1:${port}
    # No UDP, because that port may be the lock of freePort.
    kdc_listen = ""
    kdc_tcp_listen = 127.0.0.1:${port}
    database_name = ${directory}/principals
    key_stash_file = ${directory}/stash
    master_key_type = ${encryptionType}
    supported_enctypes = ${encryptionType}:normal
  }
[logging]
  default = FILE:${directory}/kdc.log
`;
}

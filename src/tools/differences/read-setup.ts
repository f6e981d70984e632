import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import { ConfigError } from "../../config/config-error.ts";
import { UNKNOWN, type Variables } from "../../config/environment/assignments.ts";
import { applyEnvironmentFiles, type HostEnvironment } from "../../config/environment/environment-files.ts";
import { ignoredSettings } from "../../config/environment/ignored-settings.ts";
import { jvmFlagsOf } from "../../config/environment/jvm-flags.ts";
import { jaasFilePath } from "../../config/java-properties.ts";
import { readTlsStores } from "../../config/jvm-tls.ts";
import { loadSettings, readFileOnDisk } from "../../config/load.ts";
import type { LoginSection } from "../../config/login-section.ts";
import { OptionReader } from "../../config/option-reader.ts";
import { readJaasSection } from "../../config/resolve/resolve-login.ts";
import { schema } from "../../config/schema.ts";
import { visibleProperties } from "../../config/system-properties.ts";
import { StoreError } from "../../transport/tls/stores/read-store.ts";
import { readTlsFiles } from "../../transport/tls/tls-material.ts";
import { acceptingSettings, verifiedPairs } from "../../transport/tls/tls-settings.ts";
import { certificatesIn } from "../doctor/config/read-certificates.ts";
import { matching } from "./difference.ts";
import { type Setup, type StoresInUse, setupOf } from "./setup.ts";

/** The environment of a zoo.cfg. */
export interface SetupSources {
  readonly variables: Variables;
  readonly nowMs: number;
  /** That of a server on this host. Without it, the files beside zoo.cfg are read as copies from another host. */
  readonly environment?: HostEnvironment;
}

/** The settings that put each family of stores to use. */
const TLS_USERS = {
  "ssl.": /^(secureClientPort=\d|client\.portUnification=true$)/i,
  "ssl.quorum.": /^(sslQuorum|admin\.(forceHttps|portUnification))=true$/i,
};

/**
 * Reads a zoo.cfg, the environment files beside it, and the JAAS file and stores that they name. It runs none of them.
 * @throws {@link ConfigError} if zoo.cfg itself cannot be read
 */
export async function readSetup(file: string, sources: SetupSources): Promise<Setup> {
  const settings = loadSettings(file);
  const { environment = applyEnvironmentFiles(dirname(file), sources.variables, "copy") } = sources;
  const { variables } = environment;
  const gaps = [...environment.gaps];
  const tokens = jvmFlagsOf(variables).flatMap((word) => {
    if (!word.includes(UNKNOWN)) return word;
    // An agent is recognized by its name, even if its directory is unknown.
    if (word.startsWith("-javaagent:") || word.includes("jmxremote.port="))
      return word.replaceAll(UNKNOWN, "…");
    return [];
  });
  const setup = setupOf(settings, tokens, readFileOnDisk);
  const reader = new OptionReader(settings, setup.flags.properties);
  return {
    ...setup,
    ...readLogins(setup, reader, gaps),
    variables,
    hasUnknownFlags: environment.hasUnknownFlags,
    ignored: [...environment.failures, ...ignoredSettings(file, variables, tokens)],
    stores: await readAllStores(setup, reader, sources.nowMs, gaps),
    configText: await readFile(file, "latin1"),
    gaps,
  };
}

function readLogins(setup: Setup, reader: OptionReader, gaps: string[]): Partial<Setup> {
  const { jaasFile, saslServerSection } = reader.section(schema.auth);
  if (jaasFile === null) return {};
  const properties = visibleProperties(setup.settings, setup.flags.properties);
  const path = jaasFilePath(jaasFile, properties);
  const { isEnabled, serverSection, learnerSection } = reader.section(schema.quorumSasl);
  return {
    ...orGap(gaps, () => {
      const logins = new Map<string, LoginSection>();
      for (const name of [saslServerSection, ...(isEnabled ? [serverSection, learnerSection] : [])]) {
        const section = readJaasSection(path, name, readFileOnDisk, properties);
        if (section !== undefined) logins.set(name, section);
      }
      return { logins, jaasText: Buffer.from(readFileOnDisk(path) ?? []).toString("latin1") };
    }),
  };
}

async function readAllStores(
  setup: Setup,
  reader: OptionReader,
  nowMs: number,
  gaps: string[],
): Promise<StoresInUse[]> {
  const found: StoresInUse[] = [];
  const read = (options: typeof schema.clientTls) => readTlsStores(options, setup.flags.properties, reader);
  const families = [
    ["ssl.", acceptingSettings(read(schema.clientTls))] as const,
    ...verifiedPairs(read(schema.quorumTls)).map((pair) => ["ssl.quorum.", pair] as const),
  ];
  for (const [prefix, settings] of families) {
    if (matching(setup, TLS_USERS[prefix]).length === 0 || settings.keyStoreLocation === null) continue;
    const stores = {
      name: settings.keyStoreLocation,
      prefix,
      settings,
      isForQuorum: prefix === "ssl.quorum." && matching(setup, /^sslQuorum=true$/i).length > 0,
      hasRevocationList: settings.crlLocation !== null,
      allowsWeakCertificates: settings.allowsWeakCertificates,
      hosts: [],
      nowMs,
      chain: [],
      trustedCas: [],
    };
    const absent = [settings.keyStoreLocation, settings.trustStoreLocation].find(
      (at) => at && !existsSync(at),
    );
    if (absent) {
      gaps.push(`the certificates in ${absent}, which is not on this machine.`);
      // Without the trust store, it is unknown whether it holds a revocation list.
      found.push({ ...stores, hasRevocationList: true });
      continue;
    }
    const files = await readTlsFiles(settings, readFile).catch((error: Error) => {
      gaps.push(`the stores of ${prefix}*: ${error.message}`);
    });
    if (files === undefined) continue;
    stores.hasRevocationList ||= decodeText(files.trustStore?.bytes ?? new Uint8Array()).includes(
      "BEGIN X509 CRL",
    );
    try {
      found.push({ ...stores, ...(await certificatesIn(files, nowMs)) });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      found.push({ ...stores, error: error.message });
    }
  }
  return found;
}

function orGap<T>(gaps: string[], read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    gaps.push(error.message);
    return undefined;
  }
}

import type { TlsOptions } from "../../../client/options.ts";
import { jvmFlagsOf } from "../../../config/environment/jvm-flags.ts";
import { loadSettings } from "../../../config/load.ts";
import type { TlsConnectionOptions } from "../../../transport/dialling/dial-options.ts";
import type { ScriptEnvironment } from "../../installation/script-environment.ts";
import { tlsOptions } from "../../session/client-tls.ts";
import { ProvidedProperties } from "../../session/provided-properties.ts";

const STORE_KEYS = ["keyStore", "client.keyStore", "trustStore"].flatMap((store) =>
  ["location", "type", "password", "passwordPath"].map((part) => `ssl.${store}.${part}`),
);

/**
 * How `zkServer.sh status` connects to a secure port. It uses the stores of `CLIENT_JVMFLAGS`, as Apache's script
 * does. Without them it uses the server's own stores, so that a health check needs no setup.
 *
 * @throws CliError when a store cannot be read
 */
export function statusTls(environment: ScriptEnvironment): TlsConnectionOptions {
  const { CLIENT_JVMFLAGS = "", JVMFLAGS = "" } = environment.variables;
  const hasStores = /-Dzookeeper\.ssl\.(client\.)?\w+Store\.location=/.test(CLIENT_JVMFLAGS);
  if (!hasStores) return serversOwn(environment) as TlsConnectionOptions;
  const provided = new ProvidedProperties(`${CLIENT_JVMFLAGS} ${JVMFLAGS}`, undefined);
  provided.check(() => {});
  return tlsOptions(provided, () => {}) as TlsConnectionOptions;
}

function serversOwn({ configFile, variables }: ScriptEnvironment): TlsOptions {
  const settings = loadSettings(configFile);
  // Each key keeps its line number, so that a message points to the right line of the file.
  const lines: string[] = [];
  for (const key of STORE_KEYS) {
    const setting = settings.get(key);
    if (setting?.origin.kind === "file")
      lines[(setting.origin.line ?? lines.length + 1) - 1] =
        `zookeeper.${key}=${setting.value.replaceAll("\\", "\\\\")}`;
  }
  const provided = new ProvidedProperties(jvmFlagsOf(variables).join(" "), {
    name: configFile,
    bytes: Buffer.from(lines.join("\n")),
  });
  // The command dials localhost, which a server's certificate seldom names.
  return { ...tlsOptions(provided, () => {}), server: "anyName" };
}

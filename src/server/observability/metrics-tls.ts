import type { MetricsConfig } from "../../config/config.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import { DEFAULT_TLS_SETTINGS } from "../../transport/tls/tls-settings.ts";
import type { HostPorts } from "../host-ports.ts";
import { openTls } from "../open-tls.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";

/**
 * Reads the stores of `metricsProvider.ssl.*`. Returns undefined if no exporter serves HTTPS.
 * @throws {@link ServerFailure} if a store cannot be used
 */
export async function openMetricsTls(
  config: MetricsConfig,
  ports: HostPorts,
): Promise<TlsAcceptor | undefined> {
  if (config.provider !== "prometheus" || config.httpsPort === null) return undefined;
  const mayVerify = config.wantsClientAuth && config.trustStoreLocation !== null;
  const clientAuth = config.needsClientAuth ? "need" : mayVerify ? "want" : "none";
  try {
    // Otherwise a certificate of any public CA would be accepted.
    if (clientAuth === "need" && config.trustStoreLocation === null)
      throw new Error(
        "set metricsProvider.ssl.trustStore.location, or metricsProvider.ssl.need.client.auth=false",
      );
    const settings = { ...DEFAULT_TLS_SETTINGS, ...config, clientAuth } as const;
    return await openTls(ports, { settings, prefix: "metricsProvider.ssl.", reloads: true });
  } catch (error) {
    const problem = `metricsProvider.httpsPort cannot be served: ${(error as Error).message}`;
    throw new ServerFailure(ExitCode.unexpected, problem, error);
  }
}

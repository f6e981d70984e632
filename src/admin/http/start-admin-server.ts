import { randomUUID } from "node:crypto";
import { hasIpv6 } from "../../base/own-addresses.ts";
import { ADMIN_INSTANCE_PATH } from "../../protocol/admin-location.ts";
import { type AdminAppOptions, createAdminApp } from "./admin-app.ts";

export interface AdminServerOptions extends AdminAppOptions {
  /** `admin.serverAddress`. */
  readonly address: string;
  /** `admin.serverPort`; 0 lets the system choose. */
  readonly port: number;
}

/** A running AdminServer. */
export interface AdminServer {
  /** The bound port. */
  readonly port: number;
  /** The random id that it serves at {@link ADMIN_INSTANCE_PATH}. */
  readonly instance: string;
  /** Stops listening and closes all its connections. */
  close(): Promise<void>;
}

/**
 * The AdminServer could not be started. A standalone server then exits with code 4. A member of an ensemble logs a
 * warning and continues (configuration 1.5).
 */
export class AdminServerError extends Error {
  override readonly name = "AdminServerError";
  /** The operating system's name for the cause (`EADDRINUSE`, `EACCES`, …), if it is one of its errors. */
  readonly code: string | undefined;

  constructor(message: string, cause: unknown) {
    super(message, { cause });
    this.code = (cause as { code?: string } | null)?.code;
  }
}

/** Binds the port and serves the admin commands. Rejects with {@link AdminServerError}. */
export async function startAdminServer(options: AdminServerOptions): Promise<AdminServer> {
  const { address, port, commandUrl, log } = options;
  const app = await createAdminApp(options);
  const instance = randomUUID();
  app.get(ADMIN_INSTANCE_PATH, async (_request, reply) =>
    reply.header("Cache-Control", "no-store").send({ instance }),
  );
  try {
    await app.listen({ host: addressToBind(address), port, exclusive: true });
  } catch (error) {
    await app.close();
    throw new AdminServerError(startProblem(options, error), error);
  }
  const listening = app.server.address();
  const bound = typeof listening === "object" && listening !== null ? listening.port : port;
  log.info(
    { address, port: bound, commandUrl },
    `Started AdminServer on address ${address}, port ${bound} and command URL ${commandUrl}`,
  );
  return { port: bound, instance, close: () => app.close() };
}

/** As in Java, `0.0.0.0` means every address of this machine, including IPv6 if the system has it. */
export function addressToBind(address: string, isDualStack = hasIpv6()): string {
  return address === "0.0.0.0" && isDualStack ? "::" : address;
}

function startProblem({ address, port, commandUrl }: AdminServerOptions, error: unknown): string {
  const code = (error as { code?: string }).code;
  const where = `Problem starting AdminServer on address ${address}, port ${port} and command URL ${commandUrl}`;
  if (code === "EADDRINUSE") {
    return `${where}: the port is in use; choose another admin.serverPort or set admin.enableServer=false`;
  }
  if (code === "EACCES")
    return `${where}: the port needs privileges; choose an admin.serverPort of at least 1024`;
  if (code === "EADDRNOTAVAIL" || code === "ENOTFOUND") {
    return `${where}: admin.serverAddress is not an address of this machine`;
  }
  return `${where}: ${(error as Error).message}`;
}

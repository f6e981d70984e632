import { DiskError } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { ConfigError } from "../../config/config-error.ts";
import { rejectInaccessible } from "../../storage/recovery/recovery-rejections.ts";
import { StartRejectedError } from "../../storage/start-rejected-error.ts";
import { ExitCode, ServerFailure } from "./exit-code.ts";

/** The {@link StartRejectedError} reasons that concern access to the data rather than its contents. */
const DIRECTORY_REASONS = new Set([
  "directory-missing",
  "directory-inaccessible",
  "directory-in-use",
  "data-inaccessible",
]);

/** Converts a startup error into a message for the operator and the matching exit code (configuration 1.5). */
export function startFailure(error: unknown, config: Config): ServerFailure {
  if (error instanceof ServerFailure) return error;
  if (error instanceof ConfigError)
    return new ServerFailure(ExitCode.invalidInvocation, error.message, error);
  if (error instanceof StartRejectedError) {
    const isDirectory = DIRECTORY_REASONS.has(error.reason);
    return new ServerFailure(
      isDirectory ? ExitCode.dataDirInaccessible : ExitCode.unexpected,
      error.message,
      error,
      error.reason.startsWith("misplaced-") ? "files-misplaced" : undefined,
    );
  }
  const { code, syscall, port } = error as NodeJS.ErrnoException & { readonly port?: number };
  if (syscall === "listen" || syscall === "bind" || syscall === "getaddrinfo") {
    return new ServerFailure(ExitCode.unexpected, bindProblem(code, port, config), error);
  }
  if (error instanceof DiskError) return startFailure(rejectInaccessible(error), config);
  return new ServerFailure(
    ExitCode.unexpected,
    `unexpected error: ${error instanceof Error ? error.message : String(error)}`,
    error,
  );
}

function bindProblem(code: string | undefined, port: number | undefined, { clients }: Config): string {
  const isSecure = port !== undefined ? port === clients.securePort : clients.port === null;
  const key = isSecure ? "secureClientPort" : "clientPort";
  const [address, wanted] = isSecure
    ? [clients.secureAddress, clients.securePort]
    : [clients.address, clients.port];
  const where = `cannot listen on ${address ?? "*"}:${wanted}`;
  switch (code) {
    case "EADDRINUSE":
      return `${where}: the port is in use; stop what uses it or choose another ${key}`;
    case "EACCES":
      return `${where}: the port needs privileges; choose a ${key} of at least 1024`;
    case "EADDRNOTAVAIL":
    case "ENOTFOUND":
    case "EAI_AGAIN":
      return `${where}: ${key}Address is not an address of this machine`;
    default:
      return `${where}: ${code ?? "unknown error"}`;
  }
}

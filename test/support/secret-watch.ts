// A vitest setup file that fails any test during which the product has leaked a secret. It taps Node's streams, so
// tests are covered without any code of their own.
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { basename } from "node:path";
import type { Readable } from "node:stream";
import { afterAll, afterEach } from "vitest";
import { ZooKeeperError } from "../../src/base/misuse-error.ts";
import { CliError } from "../../src/cli/frame/cli-error.ts";
import { ConfigError } from "../../src/config/config-error.ts";
import { ServerFailure } from "../../src/server/startup/exit-code.ts";
import { searchForSecrets, streamSearch, takeLeaks } from "./security/secret-search.ts";

const OUR_PROGRAM = /\b(menagerie|zk-server|zk-cli|zkServer|zkCli)(\.c?js|\.sh)?(\s|$)/;

function tap(stream: Readable | null, where: string): void {
  if (stream === null) return;
  const search = streamSearch(where);
  const push = stream.push;
  // A listener for "data" would start the flow before the test is ready to read.
  stream.push = (chunk, encoding) => {
    if (chunk !== null) search(chunk);
    return push.call(stream, chunk, encoding);
  };
}

/** Covers the output of our servers, commands and shell. */
function watchPrograms(): void {
  subscribe("child_process", (message) => {
    const child = (message as { process: ChildProcess }).process;
    child.once("spawn", () => {
      // Python provides the tests' terminals, which echo what is typed.
      if (basename(child.spawnfile).startsWith("python") || !OUR_PROGRAM.test(child.spawnargs.join(" ")))
        return;
      tap(child.stdout, "the output of a program");
      tap(child.stderr, "the output of a program");
    });
  });
}

/** Covers four-letter words, the AdminServer and metrics: everything that a test reads from a port. */
function watchConnections(): void {
  const { prototype } = process.getBuiltinModule("node:net").Socket;
  prototype.connect = new Proxy(prototype.connect, {
    apply(connect, socket: Readable, args) {
      tap(socket, "an answer of a server");
      return Reflect.apply(connect, socket, args);
    },
  });
}

/** Covers the errors that reach users, by putting a constructor between their classes and `Error`. */
function watchErrors(): void {
  class WatchedError extends Error {
    constructor(message?: string, options?: ErrorOptions) {
      super(message, options);
      searchForSecrets(
        "an error",
        `${message} ${options?.cause instanceof Error ? options.cause.message : ""}`,
      );
    }
  }
  for (const errorClass of [ZooKeeperError, CliError, ConfigError, ServerFailure])
    Object.setPrototypeOf(errorClass, WatchedError);
}

function expectNoLeaks(): void {
  const leaks = takeLeaks();
  if (leaks.length > 0)
    throw new Error(`a secret of the tests has leaked into\n${leaks.slice(0, 10).join("\n")}`);
}

// Test files that share a process run this file once each.
if (Object.getPrototypeOf(ConfigError) === Error) {
  watchPrograms();
  watchConnections();
  watchErrors();
}
afterEach(expectNoLeaks);
afterAll(expectNoLeaks);

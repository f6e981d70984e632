import { performance } from "../../../base/real-time.ts";
import type { Config } from "../../../config/config.ts";
import { ConfigError } from "../../../config/config-error.ts";
import { ignoredSettings, rejectIgnoredProtections } from "../../../config/environment/ignored-settings.ts";
import { jvmFlagsOf } from "../../../config/environment/jvm-flags.ts";
import { configFromArguments, loadConfig } from "../../../config/load.ts";
import { ProcessLog } from "../../../server/logging/process-log.ts";
import type { RunningServer } from "../../../server/running-server.ts";
import { shutdownLimitMs } from "../../../server/shutdown.ts";
import { startServer } from "../../../server/start-server.ts";
import { ExitCode, ServerFailure } from "../../../server/startup/exit-code.ts";
import { StartRejectedError } from "../../../storage/start-rejected-error.ts";
import { RELAUNCHED_VARIABLE } from "../../installation/enter-environment.ts";
import { uncreatedDirectory } from "../../installation/uncreated-directory.ts";
import type { Output } from "../../print/output.ts";
import { prepareExit, prepareImmediateExit } from "../../process/bounded-exit.ts";
import { diagnosticReport } from "../../process/diagnostic-report.ts";
import { endOnSignal, serverStopSignals } from "../../process/end-on-signal.ts";
import { FileLogOutput } from "../../process/file-log-output.ts";
import { listInJps } from "../../process/jps-entry.ts";
import { LogOutput, standardStream } from "../../process/log-output.ts";
import { outFileRotation } from "../../process/out-file.ts";
import { watchParent } from "../../process/parent-watch.ts";
import { pinCode } from "../../process/pin-code.ts";
import { privateTmpWarning } from "../../process/private-tmp.ts";
import { announceReady } from "../../process/readiness.ts";
import { statStream } from "../../process/stat-stream.ts";
import { SystemdNotifier } from "../../process/systemd-notifier.ts";
import { tuneV8 } from "../../process/v8-flags.ts";
import { SERVER_MAIN } from "./server-command.ts";

const USAGE = "Usage: ZooKeeperServerMain configfile | port datadir [ticktime] [maxcnxns]";

/** What Apache's main class writes to standard error before it exits with the code. */
const EXIT_MESSAGES: Readonly<Record<number, string>> = {
  [ExitCode.invalidInvocation]: "Invalid config, exiting abnormally",
  [ExitCode.dataDirInaccessible]: "Unable to access datadir, exiting abnormally",
  [ExitCode.adminServer]: "Unable to start AdminServer, exiting abnormally",
};

/**
 * Runs this process as a server: reads the configuration, serves until a signal or a failure, and resolves with the
 * exit code (configuration 1.5). `flags` come from JVMFLAGS, and `args` are the arguments of Apache's main class.
 */
export async function runServer(
  flags: readonly string[],
  args: readonly string[],
  output: Output,
): Promise<number> {
  if (args.length === 0 || args.length > 4) {
    output.err(`Invalid arguments, exiting abnormally\n${USAGE}\n`);
    return ExitCode.invalidInvocation;
  }
  let config: Config;
  let ignored: string[];
  try {
    const allFlags = jvmFlagsOf(process.env, flags);
    config = readConfig(allFlags, args);
    rejectIgnoredProtections(config, process.env, allFlags);
    ignored = ignoredSettings(config.files.configFile, process.env, allFlags);
    if (!allFlags.includes("-XX:-UsePerfData")) listInJps([SERVER_MAIN, ...args].join(" "));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    output.err(`${EXIT_MESSAGES[ExitCode.invalidInvocation]}\n${error.message}\n`);
    return ExitCode.invalidInvocation;
  }
  const warnings = [...ignored, privateTmpWarning(config.files) ?? []].flat();
  const notices = warnings.map((message) => ({ level: "warn", key: undefined, message }) as const);
  return serve({ ...config, notices: [...notices, ...config.notices] });
}

function readConfig(flags: readonly string[], args: readonly string[]): Config {
  const [first = "", dataDir, tickTime, maxClientCnxns] = args;
  if (dataDir === undefined) return loadConfig(first, flags);
  return configFromArguments({ port: first, dataDir, tickTime, maxClientCnxns }, flags);
}

/**
 * Runs a server until a signal or a failure, and resolves with the exit code. `greeting` returns a text to print once
 * the server has started.
 */
export async function serve(
  config: Config,
  greeting: (server: RunningServer) => Promise<string> = async () => "",
): Promise<number> {
  tuneV8();
  pinCode();
  const { level, format } = config.log;
  const serverId =
    config.files.serverId === 0 && !config.ensemble.isDistributed ? null : config.files.serverId;
  const rotation = outFileRotation(process.env, (err) => log.warn({ err }, "cannot rotate this log"));
  const logOutput = statStream(1)?.isFile()
    ? new FileLogOutput(1, rotation)
    : new LogOutput(standardStream(1));
  const write = (line: string): void => logOutput.write(line);
  const processLog: ProcessLog = new ProcessLog({ level, format, serverId, write });
  const { log } = processLog;
  const onUncaughtError = (error: unknown): never => {
    log.fatal(
      { stack: String(error instanceof Error ? error.stack : error) },
      "uncaught error, the server is exiting",
    );
    processLog.flush();
    logOutput.flush();
    prepareImmediateExit();
    process.exit(ExitCode.unexpected);
  };
  process.on("uncaughtException", onUncaughtError);
  process.on("unhandledRejection", onUncaughtError);
  let server: RunningServer | undefined;
  let stopBeganMs: number | undefined;
  const systemd = new SystemdNotifier(process.env, log, () => server?.view.isServing() === true);
  endOnSignal(
    () => server,
    (signal) => {
      stopBeganMs ??= performance.now();
      log.info({ signal }, "the server is shutting down");
    },
    process,
    serverStopSignals(process.env, () =>
      log.info({ signal: "SIGHUP" }, "the signal is ignored; SIGTERM stops the server"),
    ),
  );
  process.on("SIGQUIT", () =>
    processLog.unfiltered.info(diagnosticReport(server?.view), "diagnostic report"),
  );
  let failure: ServerFailure | undefined;
  try {
    log.info({ configFile: config.files.configFile ?? undefined }, "Reading configuration");
    let isAnnounced = false;
    const announce = (): void => {
      if (isAnnounced) return;
      isAnnounced = true;
      announceReady(process.env);
      systemd.start();
    };
    // A script that starts the servers one by one must not wait for the first to be admitted.
    const started = await startServer(config, { log, waiting: announce });
    server = started;
    if (process.env[RELAUNCHED_VARIABLE])
      for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => {});
    // Scripts call the AdminServer right after `start`. A standalone server that could not open it is about to exit.
    void started.ready().then(() => {
      if (config.ensemble.isDistributed || started.view.isServing()) announce();
    });
    watchParent(process.env, () => {
      log.info({}, "the process that started the server is gone: the server ends");
      void started.close();
    });
    const text = await Promise.race([greeting(started), started.ended]);
    if (typeof text === "string") processLog.print(text);
    failure = await started.ended;
  } catch (error) {
    if (!(error instanceof ServerFailure)) throw error;
    failure = error;
  }
  if (failure !== undefined) log.fatal({ exitCode: failure.exitCode }, failure.message);
  const { configFile } = config.files;
  const isInaccessible =
    failure?.cause instanceof StartRejectedError && failure.cause.reason === "directory-inaccessible";
  const uncreated = isInaccessible && configFile !== null ? uncreatedDirectory(configFile) : undefined;
  if (uncreated !== undefined) log.fatal({}, uncreated);
  processLog.flush();
  const usedMs = stopBeganMs === undefined ? 0 : performance.now() - stopBeganMs;
  await prepareExit(logOutput, shutdownLimitMs(config) - usedMs);
  // Standard error is usually the same file.
  if (failure !== undefined && !(logOutput instanceof FileLogOutput && logOutput.isBusy)) {
    const exitMessage = EXIT_MESSAGES[failure.exitCode];
    if (exitMessage !== undefined) printExitMessage(`${exitMessage}\n`);
  }
  return failure?.exitCode ?? ExitCode.ok;
}

function printExitMessage(args: string): void {
  const errors = new LogOutput(standardStream(2));
  try {
    errors.write(args);
    errors.flush();
  } catch {
    // The write failed, for example on a full disk. The exit code still reports the failure.
  }
}

// The first code that the single executable runs, in each process and each worker thread. It loads the files of dist/
// from the executable's assets and unpacks nothing, so it also works on a read-only file system.
const childProcess = require("node:child_process");
const { createRequire } = require("node:module");
const { basename, dirname, join, relative, sep } = require("node:path");
const { getAsset } = require("node:sea");
const { fileURLToPath } = require("node:url");
const { compileFunction } = require("node:vm");
const threads = require("node:worker_threads");

/** The virtual location of the embedded files. The executable replaces the scripts in bin/, next to dist/. */
const DIST = join(dirname(process.execPath), "..", "dist");
const HEAP_FLAG = /^--max-old-space-size=\d+$/;
const WORKER_FILE = "menagerieWorkerFile";

/** What a link to the executable runs, by the link's name. */
const COMMANDS = new Map([
  ["zkServer", ["zk-server.js"]],
  ["zkCli", ["zk-cli.cjs"]],
  ["zkCleanup", ["menagerie.js", "purge"]],
  ["zkServer-initialize", ["menagerie.js", "initialize"]],
  ...["zkTxnLogToolkit", "zkSnapShotToolkit", "zkSnapshotComparer", "zkSnapshotRecursiveSummaryToolkit"].map(
    (name) => [name, ["menagerie.js", "toolkit", name]],
  ),
]);

const loaded = new Map();
const isEmbedded = (file) => file?.startsWith(DIST + sep);

function load(file) {
  if (!loaded.has(file)) evaluate(getAsset(relative(DIST, file).replaceAll(sep, "/"), "utf8"), file);
  return loaded.get(file).exports;
}

/** Runs CommonJS code. Optional packages are not embedded: they are looked up from the executable's directory. */
function evaluate(code, file) {
  const module = { exports: {} };
  const scope = {
    module,
    exports: module.exports,
    require: (id) => (id.startsWith(".") ? load(join(dirname(file), id)) : createRequire(file)(id)),
    __filename: file,
    __dirname: dirname(file),
  };
  loaded.set(file, module);
  try {
    compileFunction(code, Object.keys(scope), { filename: file }).apply(module.exports, Object.values(scope));
  } catch (error) {
    loaded.delete(file);
    throw error;
  }
}

/** Starts a worker thread for an embedded file with this launcher, which then loads the file. */
function redirectWorkers() {
  threads.Worker = class extends threads.Worker {
    constructor(source, options) {
      const file = source.protocol === "file:" ? fileURLToPath(source) : String(source);
      threads.setEnvironmentData(WORKER_FILE, file);
      super(
        ...(isEmbedded(file)
          ? [getAsset("launcher", "utf8"), { ...options, eval: true }]
          : [source, options]),
      );
    }
  };
}

/** A single executable takes Node's flags only from NODE_OPTIONS, so a server's heap limit has to be passed there. */
function forwardHeapLimit() {
  const { spawn } = childProcess;
  childProcess.spawn = (program, args, options) => {
    if (program !== process.execPath || !HEAP_FLAG.test(args?.[0])) return spawn(program, args, options);
    const env = options?.env ?? process.env;
    return spawn(program, args, {
      ...options,
      env: { ...env, NODE_OPTIONS: `${env.NODE_OPTIONS ?? ""} ${args[0]}` },
    });
  };
}

/** Menagerie starts its servers and helpers as `node FILE` and `node -e CODE`, and here "node" is this executable. */
function runProgram(args) {
  if (HEAP_FLAG.test(args[0]) && isEmbedded(args[1])) return runProgram(args.slice(1));
  if (args[0] === "-e" && process.send !== undefined) {
    process.argv = [process.execPath, ...args.slice(2)];
    return evaluate(args[1], join(DIST, "helper"));
  }
  if (args[0] === "--licences") return console.log(getAsset("THIRD-PARTY-LICENCES.txt", "utf8"));
  const [program, ...command] = COMMANDS.get(basename(process.argv0).replace(/\.(sh|exe)$/, "")) ?? [
    "menagerie.js",
  ];
  if (command.length > 0) process.env.ZOOSCRIPT = process.argv0;
  process.argv = [
    process.execPath,
    ...(isEmbedded(args[0]) ? [] : [join(DIST, "bin", program), ...command]),
    ...args,
  ];
  return load(process.argv[1]);
}

redirectWorkers();
forwardHeapLimit();
process.env.ZOOBINDIR ||= dirname(process.execPath);
if (threads.isMainThread) runProgram(process.argv.slice(2));
else load(threads.getEnvironmentData(WORKER_FILE));

// Preloaded by .ci/macos.mjs. To our code, the platform is macOS and /proc does not exist.

const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");

const { platform } = process;

/** Packages and Node.js itself get the real platform, because they choose native binaries by it. */
function platformForCaller() {
  const { prepareStackTrace } = Error;
  // Vite's own formatter reads source maps, and throws for some callers.
  Error.prepareStackTrace = (_, [site]) => site?.getFileName() ?? "";
  const trace = {};
  Error.captureStackTrace(trace, platformForCaller);
  const caller = trace.stack;
  Error.prepareStackTrace = prepareStackTrace;
  return /node_modules|^node:/.test(caller) ? platform : "darwin";
}
Object.defineProperty(process, "platform", { get: platformForCaller });

const withoutProc = (path) => (typeof path === "string" ? path.replace(/^\/proc(?=\/|$)/, "/no-proc") : path);

function hideProc(owner, name) {
  if (owner[name] === undefined) return;
  owner[name] = new Proxy(owner[name], {
    apply: (original, self, [path, ...rest]) => original.call(self, withoutProc(path), ...rest),
  });
}

for (const name of ["access", "exists", "open", "readdir", "readFile", "readlink", "stat"]) {
  hideProc(fs, name);
  hideProc(fs, `${name}Sync`);
  hideProc(fs.promises, name);
}
syncBuiltinESMExports();

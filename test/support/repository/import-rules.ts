import type { SourceFile } from "./source-tree.ts";

const BELOW_SERVER = [
  "base",
  "protocol",
  "core",
  "config",
  "storage",
  "transport",
  "metrics",
  "admin",
  "history",
  "backup",
];

/** The import rules of ARCHITECTURE.md. A layer may always import itself. */
const MAY_IMPORT: Record<string, readonly string[]> = {
  base: [],
  protocol: ["base"],
  core: ["base", "protocol"],
  config: ["base", "protocol", "core"],
  storage: ["base", "protocol"],
  transport: ["base", "protocol"],
  metrics: ["base", "protocol", "core"],
  admin: ["base", "protocol", "core"],
  history: ["base", "protocol", "core", "storage"],
  backup: ["base", "protocol", "core", "storage", "history"],
  "http-api": ["base", "protocol", "admin", "client", "actions"],
  server: [...BELOW_SERVER, "dashboard", "http-api", "client", "monitor"],
  tools: [...BELOW_SERVER, "server", "client", "recipes", "monitor"],
  monitor: ["base", "protocol", "core", "config", "transport", "admin", "client"],
  dashboard: [
    "base",
    "protocol",
    "core",
    "transport",
    "admin",
    "client",
    "actions",
    "monitor",
    "applications",
  ],
  applications: ["base", "protocol", "client", "recipes", "actions"],
  client: ["base", "protocol", "transport"],
  proxy: ["base", "protocol", "transport", "metrics", "admin", "client"],
  actions: ["base", "protocol", "client"],
  recipes: ["base", "protocol", "client"],
  testing: [
    "base",
    "protocol",
    "core",
    "config",
    "storage",
    "transport",
    "metrics",
    "admin",
    "server",
    "client",
  ],
  cli: [
    ...BELOW_SERVER,
    "server",
    "client",
    "recipes",
    "actions",
    "applications",
    "monitor",
    "dashboard",
    "testing",
    "tools",
    "proxy",
  ],
  sim: [
    "recipes",
    "base",
    "protocol",
    "core",
    "config",
    "storage",
    "transport",
    "metrics",
    "history",
    "backup",
    "server",
    "client",
    "proxy",
  ],
};

/** The folders of storage. The log and the snapshots do not import each other, and recovery reads both. */
const MAY_IMPORT_IN_STORAGE: Record<string, readonly string[]> = {
  directory: [],
  "set-aside": ["directory"],
  log: ["directory", "set-aside"],
  snapshot: ["directory", "set-aside"],
  recovery: ["directory", "log", "snapshot"],
  repair: ["directory", "set-aside", "log", "recovery"],
};

/** Apache's quirks stay in this folder. */
const SHELL = "src/cli/shell/";

const NO_THIRD_PARTY = new Set(["base", "protocol", "core", "client", "recipes", "actions"]);

/** Which files may use a Node module that the others may not. */
const NODE_MODULE_HOMES: readonly { readonly modules: RegExp; readonly homes: RegExp }[] = [
  {
    modules: /^node:(net|tls)$/,
    homes: /^src\/(transport\/|storage\/node-lock-system\.ts|testing\/fault-proxy\.ts)/,
  },
  { modules: /^node:https?2?$/, homes: /^src\/(admin|http-api|dashboard)\// },
  { modules: /^fastify$|^@fastify\//, homes: /^src\/(admin|http-api|dashboard)\// },
  { modules: /^node-forge$/, homes: /^src\/transport\/tls\/stores\/password-encryption\.ts/ },
  {
    modules: /^node:fs(\/promises)?$/,
    homes:
      /^src\/(base\/(memory-limits|replace-file|severed-link)\.ts|storage\/node-(disk|directory|lock-system)\.ts|config\/(load|environment\/environment-files)\.ts|monitor\/remembered-members\.ts|transport\/sockets\/(socket-descriptor|kernel-queues)\.ts|transport\/kerberos\/(keytab|helper-program)\.ts|transport\/dialling\/tls-source\.ts|recipes\/caches\/cache-file\.ts|testing\/temporary-directory\.ts|cli\/|tools\/)|^sim\/bugs\/update-seeds\.ts/,
  },
];

/** The Node adapters, which the simulator must not import. It does run a client connection and a thread's channel. */
const NODE_ADAPTERS =
  /^src\/(base\/severed-link\.ts|storage\/node-|transport\/(?!(client-port\/client-connection|io-threads\/(channel|remote-socket|socket-relay|thread-link))\.ts)|server\/(start-server|startup\/check-start)\.ts|client\/connect\.ts|config\/load\.ts|admin\/http\/)/;

const PURE_FORBIDDEN: readonly [RegExp, string][] = [
  [/\basync\b/, "async"],
  [/\bawait\b/, "await"],
  [/\bPromise\b/, "Promise"],
  [/\bDate\b/, "Date"],
  [/\bperformance\b/, "performance"],
  [/\bMath\.random\b/, "Math.random"],
  [/\b(setTimeout|setInterval|setImmediate|queueMicrotask)\b/, "a timer"],
  [/\bprocess\./, "process"],
  [/\bconsole\./, "console"],
];

function layerOf(path: string): string {
  return path.startsWith("sim/") ? "sim" : path.split("/")[1]!;
}

/** `log` for `src/storage/log/…`, or undefined for a file outside the folders of storage. */
function storageFolderOf(path: string): string | undefined {
  return /^src\/storage\/([^/]+)\//.exec(path)?.[1];
}

/** Every violation of the import rules in these files, one line each. */
export function breaches(files: readonly SourceFile[]): string[] {
  const out: string[] = [];
  for (const file of files) {
    const layer = layerOf(file.path);
    const allowed = MAY_IMPORT[layer];
    if (allowed === undefined) {
      out.push(`${file.path}: no rule for the layer "${layer}"`);
      continue;
    }
    for (const { specifier, target } of file.imports)
      out.push(...breachOf(file.path, layer, allowed, specifier, target));
    if (layer === "core" || layer === "protocol") {
      for (const [pattern, name] of PURE_FORBIDDEN) {
        if (pattern.test(file.code))
          out.push(`${file.path}: ${name} in ${layer}/, which must be pure and synchronous`);
      }
    }
    // The clock reads its time zone there, and sockets their one switch, which also applies to the client.
    if (
      !/^src\/(config\/|cli\/|transport\/kerberos\/|base\/(real-time|node-internals)\.ts$)/.test(file.path) &&
      /\bprocess\.env\b/.test(file.code)
    ) {
      out.push(`${file.path}: process.env outside config/ and cli/`);
    }
  }
  return [...out, ...cycles(files)];
}

function breachOf(
  path: string,
  layer: string,
  allowed: readonly string[],
  specifier: string,
  target: string | undefined,
): string[] {
  const out: string[] = [];
  if (target !== undefined) {
    const other = target.startsWith("src/") || target.startsWith("sim/") ? layerOf(target) : undefined;
    if (other === undefined) out.push(`${path}: imports ${target}, which is outside src/`);
    else if (other !== layer && !allowed.includes(other))
      out.push(`${path}: ${layer} must not import ${other} (${target})`);
    if (
      (layer === "recipes" || layer === "actions") &&
      other === "client" &&
      target !== "src/client/index.ts"
    ) {
      out.push(`${path}: recipes and actions use the public client only, not ${target}`);
    }
    if (target.startsWith(SHELL) && !path.startsWith(SHELL) && target !== `${SHELL}menagerie-cli.ts`)
      out.push(`${path}: only the shell's launcher may be imported, not ${target}`);
    const folder = storageFolderOf(path);
    const otherFolder = storageFolderOf(target);
    if (folder !== undefined && otherFolder !== undefined && folder !== otherFolder) {
      if (MAY_IMPORT_IN_STORAGE[folder]?.includes(otherFolder) !== true)
        out.push(`${path}: storage/${folder} must not import storage/${otherFolder} (${target})`);
    }
    if (layer === "sim" && NODE_ADAPTERS.test(target))
      out.push(`${path}: the simulator must not use the Node adapter ${target}`);
    return out;
  }
  const isNode = specifier.startsWith("node:");
  if (!isNode && NO_THIRD_PARTY.has(layer))
    out.push(`${path}: ${layer} must not use the package ${specifier}`);
  if ((layer === "core" || layer === "protocol") && isNode) {
    const isPure =
      (specifier === "node:crypto" && layer === "core") ||
      (specifier === "node:zlib" && /^src\/core\/tree\/(crc32|path-charsets)\.ts$/.test(path));
    if (specifier !== "node:buffer" && !isPure) out.push(`${path}: ${specifier} in ${layer}/`);
  }
  for (const { modules, homes } of NODE_MODULE_HOMES) {
    if (modules.test(specifier) && !homes.test(path))
      out.push(`${path}: ${specifier} belongs to ${homes.source}`);
  }
  return out;
}

/** Import cycles, one line each. Imports of types and dynamic imports count too. */
export function cycles(files: readonly SourceFile[]): string[] {
  const edges = new Map(
    files.map((file) => [
      file.path,
      file.imports.filter((i) => i.target !== undefined).map((i) => i.target!),
    ]),
  );
  const done = new Set<string>();
  const out: string[] = [];
  const visit = (path: string, trail: string[]): void => {
    const at = trail.indexOf(path);
    if (at >= 0) {
      out.push(`import cycle: ${[...trail.slice(at), path].join(" -> ")}`);
      return;
    }
    if (done.has(path)) return;
    for (const target of edges.get(path) ?? []) visit(target, [...trail, path]);
    done.add(path);
  };
  for (const path of edges.keys()) visit(path, []);
  return out;
}

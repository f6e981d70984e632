import type { SrvRecord } from "node:dns";
import type { Resolver } from "node:dns/promises";

/** Returns the targets of a DNS SRV record, most preferred first. node:dns is loaded only by programs that need it. */
export async function lookupSrv(
  name: string,
  signal: AbortSignal,
): Promise<{ host: string; port: number }[]> {
  const dns = process.getBuiltinModule("node:dns").promises;
  const { readFile } = process.getBuiltinModule("node:fs").promises;
  const resolvConf = await readFile("/etc/resolv.conf", "utf8").catch(() => "");
  // A resolver of its own can be cancelled. It uses the servers that the program has set with `dns.setServers`.
  const resolver = new dns.Resolver({ timeout: 2_000, tries: 2 });
  resolver.setServers(dns.getServers());
  const cancel = (): void => resolver.cancel();
  signal.addEventListener("abort", cancel);
  try {
    const records = await search(resolver, name, searchNames(name, resolvConf), signal);
    return (
      records
        .sort((one, other) => one.priority - other.priority)
        .map(({ name: target, port }) => ({ host: target.replace(/\.$/, ""), port }))
        // The target "." means that the service is not offered (RFC 2782).
        .filter(({ host, port }) => host !== "" && port !== 0)
    );
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

/**
 * Resolves with the records of the first candidate that exists. If the name service fails for one, that is not proof of
 * its absence, and a later domain of the search list could lead to another ensemble. Only `name` itself is then tried.
 */
async function search(
  resolver: Resolver,
  name: string,
  candidates: readonly string[],
  signal: AbortSignal,
): Promise<SrvRecord[]> {
  let failure: unknown;
  let absence: unknown;
  for (const candidate of candidates) {
    if (failure !== undefined && candidate !== name) continue;
    signal.throwIfAborted();
    try {
      return await resolver.resolveSrv(candidate);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== "ENOTFOUND" && code !== "ENODATA") failure ??= error;
      else if (candidate === name) absence = error;
    }
  }
  throw failure ?? absence;
}

/** The names to query, in the order of resolv.conf(5). Node.js applies the search list only to addresses. */
export function searchNames(name: string, resolvConf: string): string[] {
  if (name.endsWith(".")) return [name];
  const lines = resolvConf.split("\n").map((line) =>
    line
      .replace(/[#;].*/, "")
      .trim()
      .split(/\s+/),
  );
  const domains = lines.findLast(([keyword]) => keyword === "search" || keyword === "domain")?.slice(1) ?? [];
  const options = lines.filter(([keyword]) => keyword === "options").flat();
  const ndots = Number(options.findLast((option) => /^ndots:\d+$/.test(option))?.slice("ndots:".length) ?? 1);
  const qualified = domains.filter((domain) => domain !== ".").map((domain) => `${name}.${domain}`);
  return name.split(".").length > ndots ? [name, ...qualified] : [...qualified, name];
}

/** Returns the targets of a DNS SRV record, most preferred first. node:dns is loaded only by programs that need it. */
export async function lookupSrv(
  name: string,
  signal: AbortSignal,
): Promise<{ host: string; port: number }[]> {
  const dns = process.getBuiltinModule("node:dns").promises;
  // A resolver of its own can be cancelled. It uses the servers that the program has set with `dns.setServers`.
  const resolver = new dns.Resolver({ timeout: 2_000, tries: 2 });
  resolver.setServers(dns.getServers());
  const cancel = (): void => resolver.cancel();
  signal.addEventListener("abort", cancel);
  try {
    const records = await resolver.resolveSrv(name);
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

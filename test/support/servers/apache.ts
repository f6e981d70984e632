import { existsSync, readFileSync } from "node:fs";
import { machine } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../repository/root.ts";

export type ApacheKind = "apache-3.8" | "apache-3.9" | "apache-3.10";

export const MAIN_CLASS = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

/** Where scripts/interop.mjs installed the peers. Absent before its first run. */
function peersFile(): { apache38ClassPath?: string; apache39ClassPath?: string } {
  const file = join(REPOSITORY, ".cache/interop/peers.json");
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
}

export function classPath(kind: ApacheKind): string {
  // TLS needs these Netty jars, which the first jar's manifest does not name.
  const debian = ["zookeeper", "slf4j-simple", "netty-codec", "netty-resolver"].map(
    (name) => `/usr/share/java/${name}.jar`,
  );
  if (kind === "apache-3.8" && existsSync(debian[0]!)) return debian.join(":");
  const jars = join(REPOSITORY, ".cache/interop/maven-3.10");
  if (kind === "apache-3.10" && existsSync(jars)) return join(jars, "*");
  const installed = kind === "apache-3.9" ? peersFile().apache39ClassPath : undefined;
  if (installed === undefined) {
    throw new Error(`${kind} is not installed; run: npm run test:interop -- --install-only`);
  }
  return installed;
}

/** Where the interop suite keeps the JVM's archive of that server's classes. A JVM ignores an outdated one. */
export function classArchive(kind: ApacheKind): string {
  return join(REPOSITORY, `.cache/interop/${kind}.jsa`);
}

export function javaCommand(kind: ApacheKind, configFile: string, flags: string[]): string[] {
  const options = [
    "-Xmx512m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-Djava.net.preferIPv4Stack=true",
    // Only Debian's own JVM knows where its native Snappy library is.
    ...(kind === "apache-3.8" ? [`-Djava.library.path=/usr/lib/${machine()}-linux-gnu/jni`] : []),
    ...(existsSync(classArchive(kind)) ? [`-XX:SharedArchiveFile=${classArchive(kind)}`] : []),
  ];
  return ["java", ...options, ...flags, "-cp", classPath(kind), MAIN_CLASS, configFile];
}

import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ApacheKind, classPath } from "../../test/support/servers/apache.ts";
import type { SuiteName } from "../options.ts";

function jarsOf(kind: ApacheKind): string[] {
  const directory = dirname(classPath(kind));
  return readdirSync(directory).map((name) => join(directory, name));
}

/** Returns the Apache ZooKeeper of the interop tests that a suite is compared with, without its logging back end. */
export function installedApache(suite: SuiteName): { kind: ApacheKind; version: string; classPath: string } {
  const kind = suite === "member" ? "apache-3.10" : "apache-3.9";
  // Maven's 3.10 lacks Netty's native transport and TLS, without which Apache would be at a disadvantage.
  const native = jarsOf("apache-3.9").filter((jar) => /-(epoll|tcnative)-/.test(jar));
  const jars = [...new Set([...jarsOf(kind), ...native])].filter((jar) => !jar.includes("/slf4j-simple"));
  return { kind, version: /zookeeper-([\d.]+)\.jar/.exec(jars.join())![1]!, classPath: jars.join(":") };
}

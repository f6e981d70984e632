import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { classPath } from "../../test/support/servers/apache.ts";

/** Returns the Apache ZooKeeper 3.9 of the interop tests, without its logging back end. */
export function installedApache(): { readonly version: string; readonly classPath: string } {
  const directory = dirname(classPath("apache-3.9"));
  const jars = readdirSync(directory).filter((name) => !name.startsWith("slf4j-simple"));
  return {
    version: /zookeeper-([\d.]+)\.jar/.exec(jars.join())![1]!,
    classPath: jars.map((name) => join(directory, name)).join(":"),
  };
}

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { isInstalled, output } from "../machine.ts";
import { CACHE, REPOSITORY } from "../paths.ts";

const DEBIAN_JAR = "/usr/share/java/zookeeper.jar";
/** TLS needs these parts of Netty, which the manifest of Debian's jar does not name. */
const NETTY_FOR_TLS = "/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar";
const COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";

/** An installed Apache ZooKeeper. Its class path has no logging back end, so it logs nothing. */
export interface Apache {
  readonly version: string;
  readonly classPath: string;
}

function install(command: string, ...args: string[]): void {
  console.error(`installing what Apache ZooKeeper needs, with ${command}`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  if (spawnSync(command, args, { stdio: "inherit", env }).status === 0) return;
  throw new Error(`${command} ${args.join(" ")} failed; install it yourself or run with --subject menagerie`);
}

function installPackages(...names: string[]): void {
  install("apt-get", "update", "-q");
  install("apt-get", "install", "-q", "-y", ...names);
}

function fromDebian(): Apache {
  if (!existsSync(DEBIAN_JAR) || !isInstalled("java")) installPackages("zookeeper", "libzookeeper-java");
  return {
    version: output("dpkg-query", ["-W", "-f=${Version}", "libzookeeper-java"]),
    classPath: `/etc/zookeeper/conf:${DEBIAN_JAR}:${NETTY_FOR_TLS}`,
  };
}

function fromMaven(): Apache {
  const pom = join(REPOSITORY, "bench/servers/pom.xml");
  const directory = join(
    CACHE,
    `apache-${createHash("sha256").update(readFileSync(pom)).digest("hex").slice(0, 8)}`,
  );
  if (!existsSync(directory)) {
    if (!isInstalled("mvn") || !isInstalled("javac")) installPackages("maven", "default-jdk-headless");
    const unfinished = `${directory}.unfinished`;
    install(
      "mvn",
      "-q",
      "-B",
      "-f",
      pom,
      "-DincludeScope=runtime",
      `-DoutputDirectory=${unfinished}`,
      COPY_JARS,
    );
    renameSync(unfinished, directory);
  }
  const jars = readdirSync(directory).filter((name) => !name.startsWith("logback"));
  return {
    version: /zookeeper-([\d.]+)\.jar/.exec(jars.join())![1]!,
    classPath: jars.map((name) => join(directory, name)).join(":"),
  };
}

/** Returns Apache ZooKeeper 3.8 from Debian or 3.9 from Maven, and installs it first if it is missing. */
export function apacheOf(line: "3.8" | "3.9"): Apache {
  return line === "3.8" ? fromDebian() : fromMaven();
}

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cached, run } from "../../interop/peers/step.mjs";

const APPLICATIONS = process.env.APPLICATIONS?.split(",").filter(Boolean) ?? [
  "kafka",
  "curator",
  "solr",
  "flink",
];
const CACHE = join(import.meta.dirname, "../../../.cache/applications");
const COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";

/** Downloads the jars of the folder's pom.xml into `<cache>/<name>` and compiles its Java into `<name>-classes`. */
function install(name) {
  const folder = join(import.meta.dirname, "..", name);
  const pom = join(folder, "pom.xml");
  const jars = cached(CACHE, name, readFileSync(pom, "utf8"), (out) => {
    run(name, "mvn", [
      "-q",
      "-B",
      "-f",
      pom,
      "-DincludeScope=runtime",
      `-DoutputDirectory=${out}`,
      COPY_JARS,
    ]);
  });
  const sources = readdirSync(folder)
    .filter((file) => file.endsWith(".java"))
    .map((file) => join(folder, file));
  const key = [pom, ...sources].map((file) => readFileSync(file, "utf8"));
  cached(CACHE, `${name}-classes`, key, (out) => {
    run(name, "javac", ["-nowarn", "-proc:none", "-d", out, "-cp", join(jars, "*"), ...sources]);
  });
}

/** Vitest's global setup. An application that cannot be installed fails the run. */
export function setup() {
  for (const name of APPLICATIONS) install(name);
}

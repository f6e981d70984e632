// Installs the official S3 client and an S3 server, and prints their paths as JSON. The S3 test runs this itself, so
// that a machine without micromamba can still run all other tests. Debian's rclone is too old to serve S3.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { cached, run } from "./step.mjs";

const CACHE = join(import.meta.dirname, "../../../.cache/interop");
const CLIENT = { "@aws-sdk/client-s3": "3.1194.0" };
const SERVER = "rclone>=1.73";

const client = cached(CACHE, "s3-client", CLIENT, (cwd) => {
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ private: true, dependencies: CLIENT }));
  run("the S3 client", "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts"], { cwd });
});

function installServer() {
  const { stdout } = spawnSync("rclone", ["serve", "s3", "--help"], { encoding: "utf8" });
  if (stdout?.includes("--auth-key")) return "rclone";
  const directory = cached(CACHE, "s3-server", SERVER, (cwd) => {
    const create = ["create", "--quiet", "--yes", "--prefix", join(cwd, "env"), "-c", "conda-forge", SERVER];
    run(`${SERVER} (install it or micromamba)`, "micromamba", create);
  });
  return join(directory, "env/bin/rclone");
}

console.log(JSON.stringify({ modules: join(client, "node_modules"), rclone: installServer() }));

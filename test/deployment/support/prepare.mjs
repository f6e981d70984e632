// The suite's global setup. Everything but the current package is cached.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildProduct, productOf } from "../../../reliability/drills/products.ts";
import { installNode, NODE_VERSIONS } from "../../../scripts/install-cached.mjs";
import { installPrograms } from "../../interop/peers/debian.mjs";
import { REPOSITORY } from "../../support/repository/root.ts";
import { EARLIER, packedIn, ROOTS } from "./files.ts";

export default function prepare() {
  if (process.platform !== "linux" || process.arch !== "x64" || process.getuid() !== 0)
    throw new Error("The deployment suite needs root on Linux for x86-64.");
  installPrograms({
    "qemu-system-x86_64": "qemu-system-x86",
    mmdebstrap: "mmdebstrap",
    buildah: "buildah",
    ssh: "openssh-client",
    "mkfs.ext4": "e2fsprogs",
    ip: "iproute2",
  });
  const script = join(import.meta.dirname, "build-roots.sh");
  const node = NODE_VERSIONS.at(-1);
  cached(ROOTS, `${node}\n${readFileSync(script)}`, () => {
    const npm = join(process.env.npm_execpath, "../..");
    execFileSync("bash", [script, ROOTS, installNode(node), npm], { stdio: "inherit" });
  });
  for (const release of EARLIER)
    cached(packedIn(release), release, () => {
      buildProduct(release);
      pack(productOf(release).checkout, packedIn(release));
    });
  empty(packedIn("current"));
  pack(REPOSITORY, packedIn("current"));
}

function cached(directory, inputs, fill) {
  const stamp = join(directory, "stamp");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === inputs) return;
  empty(directory);
  fill();
  writeFileSync(stamp, inputs);
}

function empty(directory) {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
}

/** Writes the tarball, and its contents as `package`. */
function pack(checkout, directory) {
  const args = ["pack", "--ignore-scripts", "--silent", "--pack-destination", directory];
  const name = execFileSync("npm", args, { cwd: checkout, encoding: "utf8" }).trim();
  execFileSync("tar", ["-xzf", name], { cwd: directory });
}

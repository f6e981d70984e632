// Installs what the node needs, and prints the paths as assignments for the shell. Only this step uses the network.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { installNode, NODE_VERSIONS } from "../../../scripts/install-cached.mjs";
import { installPrograms } from "../../interop/peers/debian.mjs";
import { cached, run } from "../../interop/peers/step.mjs";

const ROOT = join(import.meta.dirname, "../../..");
/** The node has no network, so the base image already has the packages that the Dockerfile installs. */
const BASE_PACKAGES = "libatomic1,passwd,ca-certificates,curl,netcat-openbsd,procps,wget";

function installPeer(script, ...args) {
  const output = execFileSync(process.execPath, [join(ROOT, "test/interop/peers", script), ...args]);
  return JSON.parse(String(output).trim().split("\n").at(-1));
}

const PROGRAMS = [
  "podman",
  "buildah",
  "runc",
  "containerd",
  "catatonit",
  "iptables",
  "mmdebstrap",
  "openssl",
];
installPrograms({
  ...Object.fromEntries(PROGRAMS.map((name) => [name, name])),
  docker: "docker.io",
  ip: "iproute2",
  "/usr/lib/cni/bridge": "containernetworking-plugins",
  "/usr/lib/podman/netavark": "netavark",
  "/usr/lib/podman/aardvark-dns": "aardvark-dns",
});
const base = cached(join(ROOT, ".cache/kubernetes"), "base", BASE_PACKAGES, (cwd) => {
  const options = [
    ...["--quiet", "--variant=apt", `--include=${BASE_PACKAGES}`, "--dpkgopt=force-unsafe-io"],
    ...["doc", "locale"].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
    '--customize-hook=chroot "$1" useradd --uid 1000 --create-home node && : >"$1/etc/apt/sources.list"',
  ];
  run("the base image", "mmdebstrap", [...options, "bookworm", "base.tar"], { cwd, timeoutMs: 1_200_000 });
});
const { modules, rclone } = installPeer("s3.mjs");
const paths = {
  KUBERNETES_BIN: installPeer("kubernetes.mjs", "kubernetes-node"),
  BASE_TAR: join(base, "base.tar"),
  IMAGE_NODE: installNode(NODE_VERSIONS.at(-1)),
  S3_MODULES: modules,
  RCLONE: rclone,
};
for (const [name, path] of Object.entries(paths)) console.log(`${name}=${path}`);

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { machine } from "node:os";
import { PeerInstallError, run } from "./step.mjs";

const LIBRARIES = `/usr/lib/${machine()}-linux-gnu`;

/** The Debian packages that the tests need. `proof` is a file that exists once the package is installed. */
const PACKAGES = [
  { name: "zookeeper", proof: "/usr/share/zookeeper/bin/zkCli.sh" },
  { name: "libzookeeper-java", proof: "/usr/share/java/zookeeper.jar" },
  { name: "zookeeper-bin", proof: "/usr/lib/zookeeper/bin/cli_mt" },
  { name: "libzookeeper-mt-dev", proof: "/usr/include/zookeeper/zookeeper.h" },
  { name: "libssl-dev", proof: "/usr/include/openssl/ssl.h" },
  { name: "fonts-inter", proof: "/usr/share/fonts/opentype/inter" },
  { name: "fonts-dejavu-core", proof: "/usr/share/fonts/truetype/dejavu" },
  { name: "haproxy", proof: "/usr/sbin/haproxy" },
  { name: "acl", proof: "/usr/bin/setfacl" },
  { name: "nginx", proof: "/usr/sbin/nginx" },
  { name: "openssh-server", proof: "/usr/sbin/sshd" },
  { name: "tmux", proof: "/usr/bin/tmux" },
  { name: "krb5-kdc", proof: "/usr/sbin/krb5kdc" },
  { name: "krb5-admin-server", proof: "/usr/sbin/kadmin.local" },
  { name: "krb5-user", proof: "/usr/bin/kinit" },
  { name: "libkrb5-dev", proof: "/usr/include/gssapi/gssapi.h" },
  { name: "libsasl2-dev", proof: "/usr/include/sasl/sasl.h" },
  { name: "libsasl2-modules", proof: `${LIBRARIES}/sasl2/libdigestmd5.so` },
  { name: "libsasl2-modules-gssapi-mit", proof: `${LIBRARIES}/sasl2/libgssapiv2.so` },
  { name: "python3-fusepy", proof: "/usr/lib/python3/dist-packages/fusepy.py" },
  { name: "libfaketime", proof: `${LIBRARIES}/faketime/libfaketimeMT.so.1` },
];

/** Programs that any distribution may provide; the package is only installed when the program is absent. */
const PROGRAMS = [
  { command: "javac", package: "default-jdk-headless" },
  { command: "mvn", package: "maven" },
  { command: "python3", package: "python3" },
  { command: "cc", package: "build-essential" },
  { command: "c++", package: "build-essential" },
  { command: "make", package: "build-essential" },
  { command: "git", package: "git" },
  { command: "curl", package: "curl" },
  { command: "openssl", package: "openssl" },
  { command: "systemd-analyze", package: "systemd" },
  { command: "ip", package: "iproute2" },
  { command: "pgrep", package: "procps" },
  { command: "sudo", package: "sudo" },
  { command: "chromium", package: "chromium" },
  { command: "firefox-esr", package: "firefox-esr" },
  { command: "pk12util", package: "libnss3-tools" },
  { command: "promtool", package: "prometheus" },
];

function hasCommand(command) {
  return spawnSync("sh", ["-c", `command -v ${command}`], { stdio: "ignore" }).status === 0;
}

function missingPackages() {
  const missing = PACKAGES.filter((p) => !existsSync(p.proof)).map((p) => p.name);
  for (const program of PROGRAMS) {
    if (!hasCommand(program.command)) missing.push(program.package);
  }
  if (spawnSync("python3", ["-m", "pip", "--version"], { stdio: "ignore" }).status !== 0) {
    missing.push("python3-pip");
  }
  const hasHeaders = "import os, sysconfig; os.stat(sysconfig.get_path('include') + '/Python.h')";
  if (spawnSync("python3", ["-c", hasHeaders], { stdio: "ignore" }).status !== 0) missing.push("python3-dev");
  return [...new Set(missing)];
}

/** Unlike `apt-get install`, `apt-get update` cannot wait for a lock, which a new machine's own updates may hold. */
function updatePackageLists(peer, env) {
  const deadline = Date.now() + 600_000;
  for (;;) {
    try {
      return run(peer, "apt-get", ["update", "-q"], { env: { ...env, LC_ALL: "C" } });
    } catch (error) {
      if (!error.message.includes("Could not get lock") || Date.now() > deadline) throw error;
      spawnSync("sleep", ["5"]);
    }
  }
}

/** Apache ZooKeeper 3.8 with its C client, and the compilers, from the distribution's packages. */
export function installDebianPackages() {
  install(missingPackages);
}

/** @param {Record<string, string>} packages the package of each command */
export function installPrograms(packages) {
  install(() => Object.entries(packages).flatMap(([command, name]) => (hasCommand(command) ? [] : name)));
}

function install(findMissing) {
  const missing = findMissing();
  if (missing.length === 0) return;
  const peer = `Debian packages ${missing.join(" ")}`;
  if (!hasCommand("apt-get"))
    throw new PeerInstallError(peer, "this machine has no apt-get; install them by hand");
  if (process.getuid?.() !== 0) {
    throw new PeerInstallError(
      peer,
      `not running as root; run: sudo apt-get install -y ${missing.join(" ")}`,
    );
  }
  console.log(`interop: installing ${peer}`);
  const env = { DEBIAN_FRONTEND: "noninteractive" };
  updatePackageLists(peer, env);
  run(
    peer,
    "apt-get",
    ["install", "-o", "DPkg::Lock::Timeout=600", "-y", "-q", "--no-install-recommends", ...missing],
    {
      env,
      timeoutMs: 1_200_000,
    },
  );
  const still = findMissing();
  if (still.length > 0)
    throw new PeerInstallError(peer, `still missing after installation: ${still.join(" ")}`);
}

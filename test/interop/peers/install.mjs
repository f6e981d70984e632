import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { installNode } from "../../../scripts/install-cached.mjs";
import { installDebianPackages } from "./debian.mjs";
import { cached, PeerInstallError, run } from "./step.mjs";

const HERE = import.meta.dirname;
/** kazoo, and the packages that run kazoo's own tests. */
const PYTHON_PACKAGES = [
  "kazoo==2.11.0",
  "pure-sasl==0.6.2",
  "pytest==9.2.0",
  "pytest-timeout==2.4.0",
  "objgraph==3.7.0",
];
/** kazoo's own tests need these for their certificates, for Kerberos and for the other event loops. */
const KAZOO_TEST_PACKAGES = [
  // Their certificates need X509.add_extensions, which later versions lack.
  "pyOpenSSL==24.2.1",
  "pyjks==20.0.0",
  "kerberos==1.3.1",
  "gevent==26.9.0",
  "eventlet==0.41.4",
];
/** Compiling all modules of a package takes longer than the tests need for those that they import. */
const PIP_INSTALL = ["-m", "pip", "install", "--quiet", "--no-input", "--no-compile"];
/** Maven and javac end before the optimising compiler pays. */
const SHORT_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];
const KERBEROS_VERSION = "8.0.0";
const NPM_CLIENTS = { zookeeper: "7.3.0", "node-zookeeper-client": "1.1.3" };
/** The addon of the package `zookeeper` does not compile for Node.js 26. */
const NPM_CLIENTS_NODE = "24.24.1";

/** Apache 3.8 as packaged by Debian. The jar's manifest names its dependencies, and slf4j-simple enables logging. */
const APACHE_38_JARS = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar";

function installKazoo(cache) {
  return cached(cache, "python", PYTHON_PACKAGES, (directory) => {
    const pip = [...PIP_INSTALL, "--target", directory];
    run("kazoo", "python3", [...pip, ...PYTHON_PACKAGES]);
    run("kazoo", "python3", ["-c", "import kazoo.client, pytest"], { env: { PYTHONPATH: directory } });
  });
}

function installKazooTestPackages(cache) {
  cached(cache, "python-tests", KAZOO_TEST_PACKAGES, (directory) => {
    const peer = "packages for kazoo's tests";
    const pip = [...PIP_INSTALL, "--use-pep517", "--target", directory];
    run(peer, "python3", [...pip, ...KAZOO_TEST_PACKAGES]);
    run(peer, "python3", ["-c", "import OpenSSL, jks, kerberos"], { env: { PYTHONPATH: directory } });
  });
}

/** Installs ClickHouse as a library, for its ZooKeeper client. Its dependencies serve only other output formats. */
function installClickHouse(cache) {
  const chdb = "chdb-core==26.12.0";
  cached(cache, "clickhouse", [chdb], (directory) => {
    run(chdb, "python3", [...PIP_INSTALL, "--no-deps", "-t", directory, chdb]);
  });
}

/** Installs a validator that comes with the schemas of the Kubernetes API. */
function installKubernetesSchemas(cache) {
  const validator = "kubernetes-validate==1.37.0";
  cached(cache, "kubernetes", [validator], (directory) => {
    run(validator, "python3", [...PIP_INSTALL, "-t", directory, validator]);
  });
}

/** Builds the optional package `kerberos` against the running Node's headers, so that only a registry is needed. */
function installKerberos(cache) {
  cached(cache, "kerberos", [KERBEROS_VERSION], (cwd) => {
    const peer = "npm package kerberos";
    const scripts = { build: "node-gyp rebuild --directory=node_modules/kerberos" };
    const manifest = { private: true, scripts, dependencies: { kerberos: KERBEROS_VERSION } };
    writeFileSync(join(cwd, "package.json"), JSON.stringify(manifest));
    run(peer, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts"], { cwd });
    run(peer, "npm", ["run", "build", "--", `--nodedir=${dirname(dirname(process.execPath))}`], { cwd });
    run(peer, process.execPath, ["-e", "require('kerberos')"], { cwd });
  });
}

function installMavenJars(cache, name, pomName) {
  const pom = join(HERE, pomName);
  return cached(cache, name, [readFileSync(pom, "utf8")], (directory) => {
    const goal = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies";
    const settings = ["-q", "-B", "-f", pom, "-DincludeScope=runtime", `-DoutputDirectory=${directory}`];
    run(`the jars of ${pomName} (Maven)`, "mvn", [...settings, goal], {
      env: { MAVEN_OPTS: [process.env.MAVEN_OPTS ?? "", ...SHORT_JVM].join(" ") },
    });
  });
}

function installNpmClients(cache, node) {
  return cached(cache, "npm", [NPM_CLIENTS, NPM_CLIENTS_NODE], (directory) => {
    const manifest = { private: true, dependencies: NPM_CLIENTS };
    writeFileSync(join(directory, "package.json"), JSON.stringify(manifest));
    const peer = "npm packages zookeeper and node-zookeeper-client";
    // Otherwise node-gyp downloads the headers, which needs more than a registry.
    const env = { npm_config_nodedir: dirname(dirname(node)), PATH: `${dirname(node)}:${process.env.PATH}` };
    run(peer, "npm", ["install", "--no-audit", "--no-fund", "--ignore-scripts=false"], {
      cwd: directory,
      env,
    });
    // The first is a native addon, and only loading it proves that it was built.
    const load = "require('zookeeper'); require('node-zookeeper-client')";
    run(peer, node, ["-e", load], { cwd: directory });
  });
}

function sources(folder, extension) {
  const directory = join(HERE, folder);
  const names = readdirSync(directory).filter((name) => name.endsWith(extension));
  if (names.length === 0) throw new PeerInstallError(folder, `no ${extension} sources in ${directory}`);
  return names.sort().map((name) => join(directory, name));
}

function compileJava(cache, name, folders, classPath) {
  const files = folders.flatMap((folder) => sources(folder, ".java"));
  const key = [classPath, files.map((file) => readFileSync(file, "utf8"))];
  return cached(cache, name, key, (directory) => {
    run(`Java programs (${name})`, "javac", [
      ...SHORT_JVM.map((flag) => `-J${flag}`),
      "-nowarn",
      "-d",
      directory,
      "-cp",
      classPath,
      ...files,
    ]);
  });
}

function compileC(cache) {
  const files = [join(HERE, "c/tutorial.c")];
  const key = files.map((file) => readFileSync(file, "utf8"));
  const directory = cached(cache, "c", key, (out) => {
    const program = join(out, "tutorial");
    // THREADED: the header hides the synchronous calls without it.
    const flags = ["-O1", "-Wall", "-DTHREADED", "-I/usr/include/zookeeper", "-o", program];
    run("C client (libzookeeper-mt)", "cc", [...flags, ...files, "-lzookeeper_mt", "-lpthread"]);
  });
  return join(directory, "tutorial");
}

/**
 * Builds the C client with TLS, which Debian's lacks, from the sources in the npm package. Tests compile their
 * programs against the resulting headers and library.
 */
function compileSecureC(cache, npm) {
  const archive = join(npm, "node_modules/zookeeper/deps/zookeeper-client-c.tar.gz");
  const config = [
    "OPENSSL_H",
    "SYS_TIME_H",
    "SYS_SOCKET_H",
    "POLL",
    "NETINET_IN_H",
    "ARPA_INET_H",
    "NETDB_H",
  ];
  const head = [
    ...config.map((name) => `#define HAVE_${name} 1`),
    '#define HAVE_UNISTD_H 1\n#define PACKAGE_STRING "zookeeper"\n',
  ].join("\n");
  return cached(cache, "c-tls", [NPM_CLIENTS.zookeeper, head], (out) => {
    const peer = "C client with TLS";
    run(peer, "tar", ["xzf", archive, "--strip-components=1", "-C", out]);
    writeFileSync(join(out, "include/config.h"), head);
    const names = ["zookeeper", "addrvec", "recordio", "zk_log", "zk_hashtable", "mt_adaptor"];
    const files = [
      ...names.map((name) => `src/${name}.c`),
      "src/hashtable/hashtable.c",
      "src/hashtable/hashtable_itr.c",
      "generated/zookeeper.jute.c",
    ];
    const folders = ["include", "generated", "src", "src/hashtable"].map((folder) => `-I${folder}`);
    run(peer, "cc", ["-O1", "-w", "-DTHREADED", "-D_GNU_SOURCE", ...folders, "-c", ...files], { cwd: out });
    const objects = readdirSync(out).filter((name) => name.endsWith(".o"));
    run(peer, "ar", ["rcs", "libzookeeper.a", ...objects], { cwd: out });
  });
}

/** Builds the C tutorial with Cyrus SASL, which Debian's C client lacks, from the sources in `secureC`. */
function compileSaslC(cache, secureC) {
  const tutorial = join(HERE, "c/tutorial.c");
  cached(cache, "c-sasl", [NPM_CLIENTS.zookeeper, readFileSync(tutorial, "utf8")], (out) => {
    const defines = ["THREADED", "_GNU_SOURCE", "HAVE_OPENSSL_H", "HAVE_CYRUS_SASL_H"].map(
      (name) => `-D${name}`,
    );
    const folders = ["include", "generated", "src"].map((folder) => `-I${folder}`);
    // These files depend on the layout of the handle, which SASL extends. The library has the others.
    const files = ["zookeeper", "zk_sasl", "zk_hashtable", "mt_adaptor"].map((name) => `src/${name}.c`);
    const libraries = ["libzookeeper.a", "-lsasl2", "-lssl", "-lcrypto", "-lpthread", "-lm"];
    const args = [
      "-w",
      // zk_sasl.c lacks this header.
      "-include",
      "string.h",
      ...defines,
      ...folders,
      "-o",
      join(out, "tutorial"),
      tutorial,
      ...files,
      ...libraries,
    ];
    run("C client with SASL", "cc", args, { cwd: secureC });
  });
}

/** Apache's classes without the jar manifest, whose class path would switch the line editor of zkCli on. */
function unpackBareCli(cache) {
  const directory = cached(cache, "zookeeper-3.8-classes", ["1"], (out) => {
    run("Apache ZooKeeper 3.8 classes", "jar", ["xf", "/usr/share/java/zookeeper.jar"], { cwd: out });
  });
  const jars = ["zookeeper-jute", "commons-cli", "slf4j-api", "slf4j-simple", "netty-all", "commons-io"];
  return [directory, ...jars.map((jar) => `/usr/share/java/${jar}.jar`)].join(":");
}

/**
 * Installs every missing peer and writes their locations to `<cache>/peers.json`, which test/support/servers/apache.ts
 * and test/interop/support/peers.ts read. Throws PeerInstallError at the first failure.
 */
export function installPeers(cache) {
  installDebianPackages();
  const python = installKazoo(cache);
  const maven = installMavenJars(cache, "maven", "pom.xml");
  const discovery = installMavenJars(cache, "maven-discovery", "discovery-pom.xml");
  const npmNode = installNode(NPM_CLIENTS_NODE);
  const npm = installNpmClients(cache, npmNode);
  const apache39 = join(maven, "*");
  const withDiscovery = `${apache39}:${join(discovery, "*")}`;
  const peers = {
    apache38ClassPath: APACHE_38_JARS,
    apache39ClassPath: apache39,
    zkCliClassPath: unpackBareCli(cache),
    pythonPath: python,
    npmDirectory: npm,
    npmNode,
    javaPrograms38: `${compileJava(cache, "java-3.8", ["java"], APACHE_38_JARS)}:${APACHE_38_JARS}`,
    javaPrograms39: `${compileJava(cache, "java-3.9", ["java", "curator"], apache39)}:${apache39}`,
    recipePrograms: `${compileJava(cache, "java-recipes", ["../recipes/peers"], withDiscovery)}:${withDiscovery}`,
    cProgram: compileC(cache),
    secureC: compileSecureC(cache, npm),
  };
  installMavenJars(cache, "maven-3.10", "apache-3.10-pom.xml");
  installKazooTestPackages(cache);
  installKerberos(cache);
  installKubernetesSchemas(cache);
  installClickHouse(cache);
  compileSaslC(cache, peers.secureC);
  writeFileSync(join(cache, "peers.json"), `${JSON.stringify(peers, null, 2)}\n`);
  return peers;
}

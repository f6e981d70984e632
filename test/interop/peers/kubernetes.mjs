// Usage: kubernetes.mjs helm|control-plane. Installs those programs from conda-forge, and prints their directory as
// JSON. The tests run this themselves, so that a machine without micromamba can still run all other tests.
import { join } from "node:path";
import { cached, run } from "./step.mjs";

const CACHE = join(import.meta.dirname, "../../../.cache/interop");
const HELM = "kubernetes-helm=4";
const PACKAGES = {
  helm: [HELM],
  "control-plane": [HELM, "kubernetes-server=1.34", "kubernetes-client=1.34", "etcd"],
};

const name = process.argv[2];
const directory = cached(CACHE, name, PACKAGES[name], (cwd) => {
  const create = ["create", "--quiet", "--yes", "--prefix", join(cwd, "env"), "-c", "conda-forge"];
  run(`${name} (needs micromamba)`, "micromamba", [...create, ...PACKAGES[name]]);
});
console.log(JSON.stringify(join(directory, "env/bin")));

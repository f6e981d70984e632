import { dirname, join } from "node:path";

const REPOSITORY = join(import.meta.dirname, "../../..");

/**
 * Minimal stand-ins for third-party programs that the pages use and that not every machine has. `sudo` assumes that the
 * reader already has the permissions.
 */
export const otherPrograms = (node: string): Readonly<Record<string, string>> => ({
  sudo: '#!/bin/sh\n[ "$1" != -u ] || shift 2\nexec "$@"\n',
  nc: `#!${node}
const [host, port] = process.argv.slice(2).filter((word) => !word.startsWith("-"));
const socket = require("node:net").connect(Number(port), host);
process.stdin.pipe(socket, { end: false });
socket.pipe(process.stdout);
`,
  curl: `#!${node}
const url = process.argv.slice(2).find((word) => /^(http|localhost|127)/.test(word));
const fs = require("node:fs");
const [user, output, upload, method, data, seconds, retries] = ["-u", "-o", "--data-binary", "-X", "-d", "--max-time", "--retry"].map((flag) => process.argv.find((_, at, all) => all[at - 1] === flag));
const headers = user ? { Authorization: "Basic " + btoa(user) } : {};
const body = upload ? fs.readFileSync(upload.slice(1)) : data;
const [ca, cert, header] = ["--cacert", "--cert", "-H"].map((flag) => process.argv.find((_, at, all) => all[at - 1] === flag));
if (header) headers[header.split(": ")[0]] = header.split(": ")[1];
const fetchWithCertificate = (url, options) => new Promise((resolve, reject) => {
  const tls = { ca: fs.readFileSync(ca), cert: fs.readFileSync(cert), key: fs.readFileSync(cert), agent: false };
  require("node:https").request(url, { ...options, ...tls }, (reply) => resolve(new Response(reply, { status: reply.statusCode }))).on("error", reject).end(body);
});
const send = (left) => (cert ? fetchWithCertificate : fetch)(url, { headers, body, method: method ?? (body ? "POST" : "GET") })
  .catch((error) => (left > 0 ? require("node:timers/promises").setTimeout(1000, left - 1).then(send) : Promise.reject(error)));
send(Number(retries)).then(async (answer) => {
  if (!answer.ok && process.argv.some((word) => /^(--fail|-f$)/.test(word))) process.exitCode = 22;
  if (output) fs.writeFileSync(output, Buffer.from(await answer.arrayBuffer()));
  else if (!seconds) console.log(await answer.text());
  // A stream ends at its first event instead of at --max-time, so that no clock decides the test.
  else for await (const chunk of answer.body) {
    process.stdout.write(chunk);
    if (Buffer.from(chunk).includes("data:")) break;
  }
});
`,
  jq: `#!${node}
const [path] = process.argv.slice(2).filter((word) => word.startsWith("."));
const value = JSON.parse(require("node:fs").readFileSync(0, "utf8"));
console.log(path.split(".").filter(Boolean).reduce((object, key) => object[key], value));
`,
});

/**
 * The package's commands, as after `npm install --global`. Default ports are replaced by this run's ports. `npm`
 * installs nothing, because test/package covers that; `npm run` is the real one, in the repository itself.
 */
export function ownPrograms(
  root: string,
  ports: ReadonlyMap<string, string>,
  node: string,
): Readonly<Record<string, string>> {
  const run = (program: string): string => `exec "${node}" "${root}/dist/bin/${program}.js"`;
  const client = ports.get("2181");
  return {
    menagerie: `#!/bin/sh
export MENAGERIE_SERVER="\${MENAGERIE_SERVER:-localhost:${client}}"
case "$*" in
  rollout*) shift; ${run("menagerie")} rollout --settle 0 "$@" ;;
  apply*) ${run("menagerie")} "$@" --yes --settle 0 ;;
  "server --quickstart") ${run("menagerie")} "$@" --port ${client} --admin-port ${ports.get("8080")} ;;
  certs*"--dir ensemble") ${run("menagerie")} "$@" ;;
  certs*) (${run("menagerie")} "$@") | sed "s/2281/${ports.get("2281")}/" ;;
  ensemble*--data-dir*) ${run("menagerie")} "$@" ;;
  ensemble*) ${run("menagerie")} "$@" --base-port ${client} ;;
  *) ${run("menagerie")} "$@" ;;
esac
`,
    zkServer: `#!/bin/sh\n${run("zk-server")} "$@"\n`,
    // The hosts of the ensemble from `init` are loopback addresses, and each has its configuration and data in its folder.
    "start-ensemble": `#!/bin/sh -e
menagerie init $(seq -f 127.0.0.%g "$1") --ports ${["2281", "2888", "3888", "8443", "7443"].map((port) => ports.get(port))}
for host in $(seq -f 127.0.0.%g "$1"); do ssh "$host" systemctl start zookeeper & done
wait
. ensemble/admin.env
for host in $(echo "$MENAGERIE_SERVER" | tr , ' '); do menagerie cli -server "$host" -waitforconnection sync /; done
`,
    ssh: `#!/bin/sh
[ "$1" != -t ] || shift
export HOST_DIR="${root}/ensemble/$(echo "$1" | sed s/^zk/127.0.0./)"
shift
exec sh -c "$(echo "$*" | sed -e "s|${root}/system/etc/zookeeper|$HOST_DIR|g" -e "s|${root}/system/var/lib/zookeeper|$HOST_DIR|g" -e "s|${root}/system/opt/menagerie/bin/||g")"
`,
    scp: `#!/bin/sh\nexec cp "$1" "${root}/ensemble/\${2%:}"\n`,
    systemctl: '#!/bin/sh\nZOO_LOG_DIR=$HOST_DIR/logs exec zkServer --config "$HOST_DIR" "$1"\n',
    zkCli: `#!/bin/sh
[ -z "$MENAGERIE_ZKCLI" ] || exec "${node}" "${root}/dist/bin/zk-cli.cjs" "$@"
case "$*" in
  *-server*) ${run("menagerie")} cli "$@" ;;
  *) ${run("menagerie")} cli -server localhost:${client} "$@" ;;
esac
`,
    // The package that `npx --yes --package FILE` would fetch is the one under test.
    npx: '#!/bin/sh\nshift 3\nexec "$@"\n',
    npm: `#!/bin/sh
case "$1" in
  install | pack) ;;
  start) exec menagerie server --quickstart ;;
  run) cd "${REPOSITORY}" && PATH="${dirname(node)}:${process.env.PATH}" exec npm "$@" ;;
  *) exit 1 ;;
esac
`,
  };
}

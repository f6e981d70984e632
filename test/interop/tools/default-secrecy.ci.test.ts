// The table "What a stranger can read" of docs/guides/security.md. Each set-up runs as processes on free loopback ports.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { type ConnectOptions, connect } from "../../../src/client/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { ProductionSetup } from "../../support/ensemble/production-setup.ts";
import { freeBasePort, freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { readDocs, tableWith } from "../../support/repository/generated-section.ts";
import { pod } from "../../support/servers/chart-pod.ts";
import { localSeat } from "../../support/tour.ts";
import { until } from "../../support/until.ts";
import { Image, REPOSITORY, stopProcess, type Variables } from "./deployment.ts";
import { askThroughPorts, type Ports, readAsOtherUser, SECRETS } from "./stranger.ts";

const DEADLINE_MS = 120_000;
const TABLE = tableWith(readDocs("guides/security.md"), "Compose");
const read = (name: string): string => readFileSync(join(REPOSITORY, name), "utf8");

/** A set-up that has been started. */
interface Started extends Ports {
  /** Holds all of its files. */
  readonly directory: string;
  /** What its own applications connect with. */
  readonly login?: ConnectOptions;
}

/** Starts a set-up in `directory`, and gives its processes these variables. */
type Start = (directory: string, variables: Variables) => Promise<Started>;

let image: Image;
beforeAll(() => {
  image = new Image();
});
afterAll(() => image.remove());

function replaced(text: string, from: string | RegExp, to: string): string {
  expect(text).toMatch(from);
  return text.replace(from, to);
}

/** Runs a line of the shell until the test ends. The usual umask lets other users read new files. */
function serve(directory: string, line: string, variables: Variables): void {
  const { command, options } = localSeat(directory, "umask 022");
  const env = { ...options.env, ...variables };
  const program = new RunningProgram(command(`exec ${line}`), { ...options, env, detached: true });
  onTestFinished(async () => void (await program.end("SIGINT")));
}

function sample(hasAdminServer: boolean): Start {
  return async (directory, variables) => {
    const [client, admin] = [await freePort(), await freePort()];
    let text = replaced(read("conf/zoo_sample.cfg"), /^dataDir=.*/m, `dataDir=${directory}/data`);
    text = replaced(text, "clientPort=2181", `clientPort=${client}\nclientPortAddress=127.0.0.1`);
    if (hasAdminServer) {
      text = replaced(text, "#admin.enableServer", "admin.enableServer");
      text = replaced(
        text,
        "#admin.serverPort=8080",
        `admin.serverPort=${admin}\nadmin.serverAddress=127.0.0.1`,
      );
    }
    writeFileSync(join(directory, "zoo.cfg"), text);
    serve(directory, "zkServer start-foreground ./zoo.cfg", variables);
    return { directory, client, ...(hasAdminServer && { admin }) };
  };
}

/** Starts the image once for each server. Only the addresses differ from those in `environment`. */
async function containers(name: string, size: number, environment: Variables): Promise<Started> {
  const members = [];
  for (let id = 1; id <= size; id++)
    members.push({
      id,
      client: await freePort(),
      admin: await freePort(),
      quorum: await freePort(),
      election: await freePort(),
    });
  const lines = members.map(
    (at) => `server.${at.id}=127.0.0.1:${at.quorum}:${at.election};127.0.0.1:${at.client}`,
  );
  const settings = (environment.ZOO_CFG_EXTRA ?? "").replace(
    /(clientPort|admin\.serverAddress|quorumListenOnAllIPs)=\S+/g,
    "",
  );
  for (const { id, admin } of members) {
    // The Dockerfile creates the volumes with the usual mode.
    for (const volume of ["data", "datalog"])
      mkdirSync(join(image.root, name, `${id}`, volume), { recursive: true });
    const child = image.start(`${name}/${id}`, {
      ...environment,
      ZOO_MY_ID: String(id),
      ZOO_SERVERS: lines.join(" "),
      ZOO_CFG_EXTRA: `${settings} admin.serverAddress=127.0.0.1 admin.serverPort=${admin}`,
    });
    onTestFinished(() => stopProcess(child));
  }
  const { client, admin } = members[0]!;
  return {
    directory: join(image.root, name),
    client,
    admin,
    ...(size > 1 && { quorum: members.map(({ quorum }) => quorum) }),
  };
}

const SET_UPS: Readonly<Record<string, Start>> = {
  async "npm start"(directory, variables) {
    const [client, admin] = [await freePort(), await freePort()];
    const [words] = /server --quickstart.*/.exec(JSON.parse(read("package.json")).scripts.start)!;
    serve(directory, `menagerie ${words} --port ${client} --admin-port ${admin}`, variables);
    return { directory, client, admin };
  },
  async "menagerie ensemble"(directory, variables) {
    const three = (first: number): number[] => [first, first + 1, first + 2];
    const client = await freeBasePort([0, 707, 1007, 1707].flatMap(three));
    serve(directory, `menagerie ensemble 3 --base-port ${client}`, variables);
    return { directory, client, admin: client + 1007, quorum: three(client + 707) };
  },
  Compose(_, variables) {
    const { services } = parse(read("deploy/compose.yaml"), { merge: true });
    return containers("compose", 3, { ...services.zoo1.environment, ...variables });
  },
  "zoo_sample.cfg": sample(false),
  "zoo_sample.cfg with an AdminServer": sample(true),
  "The container image": (_, variables) => containers("bare", 1, variables),
  "kubernetes.yaml"(_, variables) {
    const { spec } = parseAllDocuments(read("deploy/kubernetes.yaml")).at(-1)!.toJS();
    const pairs = spec.template.spec.containers[0].env.map(({ name, value }: Variables) => [name, value]);
    return containers("manifest", 3, { ...Object.fromEntries(pairs), ...variables });
  },
  async "The Helm chart"(_, variables) {
    const installer = join(import.meta.dirname, "../peers/kubernetes.mjs");
    const installed = execFileSync(process.execPath, [installer, "helm"], { encoding: "utf8" });
    const helm = join(JSON.parse(installed.trim().split("\n").at(-1)!), "helm");
    const args = ["template", "zk", join(REPOSITORY, "deploy/helm/menagerie"), "--set", "replicas=1"];
    const objects = parseAllDocuments(execFileSync(helm, args, { encoding: "utf8" })).map((each) =>
      each.toJS(),
    );
    let text: string = objects.find((each) => each?.metadata.name === "zk-config").data["zoo.cfg"];
    const { root, write } = pod();
    const [client, admin, quorum, election] = [
      await freePort(),
      await freePort(),
      await freePort(),
      await freePort(),
    ];
    text = replaced(text, /=\/(conf|data)\b/g, `=${root}/$1`);
    text = replaced(text, /member\.seeds=.*/, `member.seeds=127.0.0.1:${client}`);
    text = replaced(text, "member.id=host+1", "member.id=1");
    text = replaced(text, "quorumListenOnAllIPs=true", "");
    write("chart/zoo.cfg", replaced(text, "admin.serverPort=8080", `admin.serverPort=${admin}`));
    write("secrets/users/app", "app-password");
    mkdirSync(join(root, "data"));
    chmodSync(root, 0o755);
    serve(root, "bash chart/start.sh", {
      ...variables,
      PATH: `${REPOSITORY}/bin:${dirname(process.execPath)}:${process.env.PATH}`,
      MEMBER_ADDRESS: `127.0.0.1:${quorum}:${election};127.0.0.1:${client}`,
      BOOTSTRAP_UNTIL: new Date(Date.now() + 3_600_000).toISOString(),
    });
    const sasl = { mechanism: "DIGEST-MD5", username: "app", password: "app-password" } as const;
    return { directory: root, client, admin, quorum: [quorum], login: { sasl } };
  },
  async "menagerie init"(directory, variables) {
    const setup = await ProductionSetup.write(join(directory, "ensemble"));
    for (const { configFile } of setup.members)
      serve(directory, `zkServer start-foreground ${configFile}`, variables);
    const { port, adminPort, metricsPort } = setup;
    const login = { tls: setup.pemOf("admin") };
    return { directory, client: port, admin: adminPort, metrics: metricsPort, quorum: [port + 1], login };
  },
};

const plain = (cell: string | undefined): string | undefined => cell?.replaceAll("`", "");

test("the guide lists every set-up", () => {
  expect(TABLE.map(([name]) => plain(name))).toEqual(Object.keys(SET_UPS));
});

test.each(Object.entries(SET_UPS))("%s reveals what the guide says", async (name, start) => {
  // Once the file `later` exists, the clocks of the servers are a minute ahead.
  const own = directoryWith({
    "clock.cjs": `const { existsSync } = require("node:fs"), now = Date.now;
      Date.now = () => now() + (existsSync(__dirname + "/later") ? 60_000 : 0);`,
  });
  chmodSync(own, 0o755);
  const started = await start(own, { NODE_OPTIONS: `--require ${own}/clock.cjs` });
  const { client, admin, login, directory } = started;
  await using zk = await connect(`127.0.0.1:${client}`, { ...login, connectDeadlineMs: DEADLINE_MS });
  await zk.create("/secrets/db", { data: SECRETS.overwritten, parents: true });
  await zk.set("/secrets/db", SECRETS.present);
  await zk.create("/secrets/token", { data: SECRETS.deleted });
  await zk.delete("/secrets/token");
  writeFileSync(join(own, "later"), "");
  if (admin !== undefined && login?.tls === undefined)
    await until(
      "the AdminServer",
      async () => (await fetch(`http://127.0.0.1:${admin}/health/ready`)).ok,
      DEADLINE_MS,
    );

  expect(readAsOtherUser(directory, 0), "root finds the secrets in the files").toBe("all");
  const results = [...(await askThroughPorts(started)), readAsOtherUser(directory)];
  expect(results).toEqual(TABLE.find(([first]) => plain(first) === name)?.slice(1));
  expect((await zk.getText("/secrets/db")).value, "the server has been running throughout").toBe(
    SECRETS.present,
  );
});

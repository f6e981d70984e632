import { createHash } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freeBasePort } from "../../support/free-port.ts";
import { MAIN_CLASS } from "../../support/servers/apache.ts";
import { SERVER_PROGRAM, ServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const ENTRYPOINT = join(import.meta.dirname, "../../../deploy/docker-entrypoint.sh");
const LOGIN = "super:s3cr3t";
const DEADLINE_MS = 60_000;

/** A server process that is configured like a container: by variables, with a zoo.cfg that does not outlive it. */
class Container {
  readonly id: number;
  readonly port: number;
  readonly address: string;
  readonly #variables: Record<string, string>;
  readonly #directory: string;
  readonly #process: ServerProcess;

  constructor(root: string, id: number, port: number) {
    this.id = id;
    this.port = port;
    this.address = `127.0.0.1:${port}`;
    this.#directory = join(root, String(id));
    const command = () => ["bash", ENTRYPOINT, process.execPath, SERVER_PROGRAM, MAIN_CLASS, this.configFile];
    this.#process = new ServerProcess("menagerie", { command, directory: root, isPiped: true }, port);
    const digest = createHash("sha1").update(LOGIN).digest("base64");
    this.#variables = {
      ZOO_CONF_DIR: join(this.#directory, "conf"),
      ZOO_DATA_DIR: join(this.#directory, "data"),
      ZOO_DATA_LOG_DIR: join(this.#directory, "datalog"),
      ZOO_LOG_DIR: join(this.#directory, "logs"),
      ZOO_TICK_TIME: "500",
      ZOO_INIT_LIMIT: "40",
      ZOO_SYNC_LIMIT: "20",
      ZOO_ADMINSERVER_ENABLED: "false",
      ZOO_4LW_COMMANDS_WHITELIST: "ruok",
      ZOO_CFG_EXTRA: `preAllocSize=64 DigestAuthenticationProvider.superDigest=super:${digest}`,
      ZOO_MEMBER_ID: String(id),
      ZOO_MEMBER_ADDRESS: `127.0.0.1:${port + 1}:${port + 2};${this.address}`,
      ZOO_MEMBER_AUTH_FILE: join(root, "login"),
    };
  }

  get configFile(): string {
    return join(this.#directory, "conf/zoo.cfg");
  }

  async start(variables: Record<string, string>): Promise<void> {
    rmSync(this.configFile, { force: true });
    const env = Object.entries({ PATH: process.env.PATH, ...this.#variables, ...variables });
    this.#process.launch({ launcher: ["env", "-i", ...env.map((entry) => entry.join("="))] });
  }

  get output(): string {
    return this.#process.log();
  }

  kill(): Promise<void> {
    return this.#process.kill();
  }

  async loseDisk(): Promise<void> {
    await this.kill();
    rmSync(this.#directory, { recursive: true });
  }

  async logs(text: string): Promise<void> {
    await until(`server ${this.id} logs "${text}"`, () => this.output.includes(text), DEADLINE_MS).catch(
      (error: Error) => Promise.reject(new Error(`${error.message}\n${this.output}`)),
    );
  }
}

it("creates, grows, shrinks and repairs an ensemble of processes without losing a write", async () => {
  const root = temporaryDirectory("joining");
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, "login"), `${LOGIN}\n`);
  const servers: Container[] = [];
  for (const id of [1, 2, 3, 4]) servers.push(new Container(root, id, await freeBasePort([0, 1, 2])));
  const [one, two, three, four] = servers as [Container, Container, Container, Container];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.kill()));
    rmSync(root, { recursive: true, force: true });
  });
  const seeds = [one, two, three].map(({ address }) => address).join();
  const variables = { ZOO_MEMBER_SEEDS: seeds, ZOO_MEMBER_BOOTSTRAP_UNTIL: "2999-01-01T00:00:00Z" };
  const start = (...those: Container[]) => Promise.all(those.map((server) => server.start(variables)));
  const member = (...args: string[]) =>
    runMenagerie(["member", ...args], { variables: { MENAGERIE_SERVER: seeds, MENAGERIE_AUTH: LOGIN } });
  const voters = async (): Promise<number[]> => {
    const { members } = JSON.parse((await member("list", "--json")).out);
    return members.flatMap((each: { id: number; role: string }) => (each.role === "voter" ? [each.id] : []));
  };
  const joined = (...those: Container[]) => Promise.all(those.map((each) => each.logs("has joined")));
  const written: string[] = [];
  const write = async (name: string): Promise<void> => {
    await using zk = await connect(seeds, { connectDeadlineMs: DEADLINE_MS });
    await zk.ensurePath(`/app/${name}`);
    written.push(name);
  };

  // No ensemble is created while a seed is unresponsive.
  await start(one, two);
  await one.logs("only when every seed has answered that it is empty");
  expect(await sendFourLetterWord("127.0.0.1", one.port, "ruok", DEADLINE_MS)).toBe("imok");
  await start(three);
  await joined(one, two, three);
  await write("created");

  await start(four);
  await joined(four);
  expect(await voters()).toEqual([1, 2, 3, 4]);
  expect(four.output).toMatch(/joining as an observer.*becoming a voter/s);

  expect(await member("remove", "--above", "3", "--dry-run")).toMatchObject({
    code: 0,
    out: "Would remove server 4. Voters afterwards: 1, 2, 3.\n",
  });
  expect(await voters()).toEqual([1, 2, 3, 4]);
  expect(await member("remove", "--above", "3")).toMatchObject({ code: 0 });
  await four.kill();
  expect(await member("remove", "3")).toMatchObject({ code: 1, err: expect.stringContaining("--force") });
  expect(await voters()).toEqual([1, 2, 3]);
  await write("shrunk");

  // The removed server returns with its old data as an observer, and takes the place of server 3 for a while.
  await four.start({ ...variables, ZOO_MEMBER_ROLE: "observer" });
  await joined(four);
  expect(await member("replace", "3", "4")).toMatchObject({ code: 0, err: "" });
  expect(await voters()).toEqual([1, 2, 4]);
  await three.kill();
  await start(three);
  await joined(three);
  expect(await member("remove", "4")).toMatchObject({ code: 0, err: "" });
  await four.kill();

  // Server 1 may still create an ensemble, but joins the one that exists.
  await one.loseDisk();
  await start(one);
  await joined(one);
  await write("returned");

  // Two empty servers do not outvote the one with the data.
  await until(
    "server 3 has every write",
    async () => JSON.parse((await member("list", "--json")).out).tolerates === 1,
    DEADLINE_MS,
  );
  await Promise.all([one.loseDisk(), two.loseDisk()]);
  await start(one, two);
  await Promise.all([one, two].map((server) => server.logs("run `menagerie recover`")));
  await three.kill();
  const recovery = [
    "recover",
    three.configFile,
    "--keep",
    "3",
    "--without",
    "1,2",
    "--force-new-cluster",
    "--yes",
  ];
  expect(await runMenagerie(recovery)).toMatchObject({ code: 0, err: "" });
  await start(three);
  await joined(one, two, three);
  expect(await voters()).toEqual([1, 2, 3]);
  for (const { address } of [one, two, three]) {
    await using zk = await connect(address, { connectDeadlineMs: DEADLINE_MS });
    expect((await zk.children("/app")).children.toSorted()).toEqual(written.toSorted());
  }
}, 240_000);

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import * as testing from "../../../src/testing/index.ts";
import {
  type AnyFunction,
  type Argument,
  methodsOf,
  one,
  provided,
  refuses,
} from "../../support/clients/wrong-arguments.ts";

const { FaultProxy, startFaultProxy, startTestEnsemble, startTestServer, TestEnsemble, TestServer } = testing;

const DURATION = one("duration", "1s", "zero", "number");
const ID = one("id", 1n, "bigint");
const SID = one("server", 1);
const DIRECTION = one("direction", "both", "undefined", "null");
/** Arguments that the client validates, which another test covers. */
const CLIENT: readonly Argument[] = [];

const TEST_SERVER = {
  storage: ["null"],
  dataDir: ["text", "path"],
  port: ["zero", "number"],
  settings: ["object"],
  log: [],
} as const;
const TEST_ENSEMBLE = {
  size: [],
  observers: ["zero"],
  storage: [],
  settings: ["object"],
  log: ["function"],
} as const;

it.each<[string, AnyFunction, Argument]>([
  ["startTestServer", startTestServer as AnyFunction, provided(TEST_SERVER, { storage: "disk" })],
  ["startTestEnsemble", startTestEnsemble as AnyFunction, provided(TEST_ENSEMBLE)],
  [
    "startFaultProxy",
    startFaultProxy as AnyFunction,
    { ...provided({ target: [], port: ["zero", "number"] }, { target: "127.0.0.1:1" }), takes: [] },
  ],
])("%s rejects an invalid option", async (_, start, options) => {
  await refuses([options], start, []);
});

it("null means no options, as in other calls", async () => {
  await using server = await startTestServer(null as never);
  await using ensemble = await startTestEnsemble(null as never);
  await using one = await server.connect(null as never);
  await using other = await ensemble.connect(null as never);
  expect([one.state, other.state]).toEqual(["connected", "connected"]);
  await expect(startFaultProxy(null as never)).rejects.toThrow("startFaultProxy: target must be");
});

describe("an invalid argument is rejected", () => {
  const METHODS: Readonly<Record<string, Readonly<Record<string, readonly Argument[]>>>> = {
    TestServer: {
      connect: CLIENT,
      expireSession: [ID],
      dropConnections: [],
      pause: [],
      resume: [],
      stop: [],
      start: [],
      restart: [],
      advanceClock: [DURATION],
      close: [],
    },
    TestEnsemble: {
      server: [SID],
      connect: CLIENT,
      leader: [],
      ready: [],
      partition: [one("groups", [1])],
      heal: [],
      kill: [SID],
      stop: [SID],
      restart: [SID],
      advanceClock: [DURATION],
      expireSession: [ID],
      close: [],
      start: [],
    },
    FaultProxy: {
      listen: [],
      cut: [],
      refuse: [],
      drop: [DIRECTION],
      hold: [DIRECTION],
      delay: [DURATION, DIRECTION],
      heal: [],
      close: [],
    },
  };
  const subjects: Record<string, Record<string, AnyFunction> & AsyncDisposable> = {};

  beforeAll(async () => {
    const server = await startTestServer();
    const ensemble = await startTestEnsemble({ size: 1 });
    const proxy = await startFaultProxy({ target: server.connectString });
    Object.assign(subjects, { TestServer: server, TestEnsemble: ensemble, FaultProxy: proxy });
  });
  afterAll(async () => {
    for (const name of ["FaultProxy", "TestEnsemble", "TestServer"]) await subjects[name]!.close!();
  });

  it("the lists are complete", () => {
    expect(Object.keys(testing).sort()).toEqual(
      [...Object.keys(METHODS), "startFaultProxy", "startTestEnsemble", "startTestServer"].sort(),
    );
    for (const [name, type] of Object.entries({ FaultProxy, TestEnsemble, TestServer }))
      expect(methodsOf(type), name).toEqual(Object.keys(METHODS[name]!).sort());
  });

  for (const [name, methods] of Object.entries(METHODS)) {
    it.each(Object.entries(methods))(`${name}.%s`, async (method, args) => {
      await refuses(args, (...values) => subjects[name]![method]!(...values), []);
    });
  }
});

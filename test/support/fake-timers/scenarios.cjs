// Scenarios that use `menagerie/testing` while the test framework fakes timers and clocks. Plain CommonJS and
// node:assert, so that every framework can run them: Vitest and node:test from the sources, Jest with the published
// package.
const assert = require("node:assert/strict");

/** @typedef {typeof import("../../../src/testing/index.ts")} Testing */
/** @typedef {Awaited<ReturnType<Testing["startTestServer"]>>} TestServer */
/** @typedef {import("../../../src/client/index.ts").Client} Client */

const LONG = { sessionTimeoutMs: 60_000 };

/** @type {(client: Client) => Promise<string[]>} */
async function names(client) {
  const { children } = await client.children("/");
  return children.filter((name) => name !== "zookeeper").sort();
}

/** @type {(zk: TestServer) => Promise<void>} */
async function timePasses(zk) {
  const [observer, client] = await Promise.all([zk.connect(LONG), zk.connect({ sessionTimeoutMs: 5_000 })]);
  await client.create("/mine", { mode: "ephemeral" });
  await observer.create("/ttl", { mode: "persistent-ttl", ttlMs: 9_000 });
  const before = zk.wallMs;
  await zk.advanceClock("12s");
  assert.ok(zk.wallMs - before >= 12_000);
  assert.deepEqual(await names(observer), []);
}

/** @type {(zk: TestServer) => Promise<void>} */
async function connectionsComeBack(zk) {
  const [observer, client] = await Promise.all([zk.connect(LONG), zk.connect(LONG)]);
  await client.create("/mine", { mode: "ephemeral" });
  const { id } = client.session;
  for (const breaks of [() => zk.restart(), () => zk.dropConnections()]) {
    const suspended = client.when("suspended");
    await breaks();
    await suspended;
    assert.deepEqual(await names(client), ["mine"]);
  }
  zk.pause();
  const call = client.create("/during");
  zk.resume();
  assert.equal((await call).path, "/during");
  let watcher;
  const gone = new Promise((resolve) => {
    watcher = resolve;
  });
  await observer.exists("/mine", { watch: watcher });
  await zk.expireSession(id);
  assert.equal((await gone).type, "deleted");
  await client.when("connected");
  assert.deepEqual(await names(client), ["during"]);
  assert.notEqual(client.session.id.toString(), id.toString());
}

/**
 * @type {(testing: Testing, connect: typeof import("../../../src/client/index.ts").connect, zk: TestServer) =>
 * Promise<void>}
 */
async function networksAreSlow({ startFaultProxy }, connect, zk) {
  const proxy = await startFaultProxy({ target: zk.connectString });
  try {
    const client = await connect(proxy.connectString);
    try {
      proxy.delay("20ms");
      assert.deepEqual(await names(client), []);
    } finally {
      await client.close();
    }
  } finally {
    await proxy.close();
  }
}

/** @type {(testing: Testing) => Promise<void>} */
async function ensemblesElect({ startTestEnsemble }) {
  // With the default syncLimit of 500 ms, one slow fsync causes an election.
  const zk = await startTestEnsemble({ size: 3, storage: "disk", settings: { syncLimit: "100" } });
  try {
    const client = await zk.connect({ sessionTimeoutMs: 5_000 });
    await client.create("/mine", { mode: "ephemeral" });
    const leader = await zk.leader();
    const connected =
      client.server === zk.server(leader).connectString ? client.when("suspended") : undefined;
    await zk.kill(leader);
    await connected;
    await zk.ready();
    assert.deepEqual(await names(client), ["mine"]);
    await zk.restart(leader);
    await zk.ready();
    await zk.advanceClock("6s");
    assert.deepEqual(await names(await zk.connect()), []);
  } finally {
    await zk.close();
  }
}

/**
 * All scenarios, with timers faked both after and before a server starts.
 *
 * @param {{ testing: Testing, connect: typeof import("../../../src/client/index.ts").connect, fake: () => void,
 *   restore: () => void }} framework
 */
function scenarios({ testing, connect, fake, restore }) {
  /** @type {(isFakedBefore: boolean, run: (zk: TestServer) => Promise<void>) => () => Promise<void>} */
  const scenario = (isFakedBefore, run) => async () => {
    if (isFakedBefore) fake();
    const zk = await testing.startTestServer({ storage: "disk" });
    try {
      if (!isFakedBefore) fake();
      await run(zk);
    } finally {
      await zk.close();
      restore();
    }
  };
  const all = {};
  for (const [when, isFakedBefore] of [
    ["before the server starts", true],
    ["while it runs", false],
  ]) {
    all[`time passes; faked ${when}`] = scenario(isFakedBefore, timePasses);
    all[`connections come back; faked ${when}`] = scenario(isFakedBefore, connectionsComeBack);
    all[`a slow network; faked ${when}`] = scenario(isFakedBefore, (zk) =>
      networksAreSlow(testing, connect, zk),
    );
  }
  all["an ensemble elects a leader"] = async () => {
    fake();
    try {
      await ensemblesElect(testing);
    } finally {
      restore();
    }
  };
  return all;
}

module.exports = { scenarios };

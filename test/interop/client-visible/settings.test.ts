import { Packer } from "../../support/wire/jute.ts";
import {
  acl,
  addWatch,
  auth,
  closeSession,
  create,
  exists,
  getAcl,
  getChildren,
  getData,
  multi,
  ping,
  remove,
  setData,
  whoAmI,
} from "../../support/wire/requests.ts";
import { frameOf } from "../../support/wire/scenario-client.ts";
import { scenario } from "../support/scenario.ts";
import { defineDifferentialSuite } from "../support/suite.ts";

/** Options whose effect a client sees (client-protocol 6.7, 7.5; configuration 2 to 5). */
defineDifferentialSuite("extended types off", { config: { extendedTypesEnabled: false } }, [
  scenario("TTL creates answer -6 and the connection stays", async (t) => {
    const a = await t.connect("a");
    for (const flags of [5, 6]) await a.call(create("/t/n", { op: 21, flags }));
    await a.call(create("/t/n", { op: 21, flags: 5, ttl: 0n }), { as: "bad ttl" });
    await a.call(create("/t/n", { flags: 5 }));
    await a.call(create("/t/c", { op: 19, flags: 4 }));
    await a.call(exists("/t/c"));
  }),
  scenario("TTL create inside a multi", async (t) => {
    const a = await t.connect("a");
    await a.call(multi(create("/t/x"), create("/t/n", { op: 21, flags: 5 })));
    await a.call(getChildren("/t"));
  }),
]);

const NARROW = { tickTime: 500, minSessionTimeout: 1500, maxSessionTimeout: 25_000 };
defineDifferentialSuite("session limits of the configuration", { config: NARROW }, [
  scenario("the timeout is clamped to the configured range", async (t) => {
    for (const timeoutMs of [0, 1499, 1500, 24_999, 25_001])
      await t.connect(`asks ${timeoutMs}`, { timeoutMs });
  }),
  scenario("expiry of a silent session", async (t) => {
    const b = await t.connect("b");
    await b.call(addWatch("/t/e", 0));
    const a = await t.connect("a", { timeoutMs: 1500 });
    await a.call(create("/t/e", { flags: 1 }));
    await a.untilClosed("falls silent");
    // A silent connection may be closed shortly before its session expires, and reconnecting would renew the session.
    await b.receive(2, "receives the creation and the deletion");
    await a.reconnect();
    a.isSessionClosed = true;
    await b.call(exists("/t/e"));
  }),
]);

defineDifferentialSuite("jute.maxbuffer", { systemProperties: { "jute.maxbuffer": "4096" } }, [
  scenario("a frame of the limit passes, one byte more ends the connection", async (t) => {
    const a = await t.connect("a");
    const overhead = frameOf(setData("/t", ""), 1).length - 4;
    await a.call(setData("/t", Buffer.alloc(4096 - overhead)), { as: "4096 bytes" });
    await a.call(getData("/t"), { as: "reads it back" });
    await a.sendAndWatchEnd(frameOf(setData("/t", Buffer.alloc(4097 - overhead)), 9), "4097 bytes");
  }),
]);

const ENFORCED = { "enforce.auth.enabled": true, "enforce.auth.schemes": "digest" };
defineDifferentialSuite("enforced authentication", { config: ENFORCED }, [
  scenario("without the scheme every request is refused", async (t) => {
    const a = await t.connect("a");
    await a.call(getData("/t"));
    await a.untilClosed();
    await a.reconnect();
    await a.call(ping);
    await a.untilClosed();
    await a.reconnect();
    await a.call(closeSession);
    a.isSessionClosed = false;
    await a.reconnect();
    await a.call(auth("digest", "ann:pw"));
    await a.call(getData("/t"));
  }),
]);

defineDifferentialSuite("skipACL", { config: { skipACL: "yes" } }, [
  scenario("permissions are not checked, ACLs are still validated", async (t) => {
    const a = await t.connect("a");
    await a.call(create("/t/n", { acl: [acl(0, "world", "anyone")] }));
    await a.call(getData("/t/n"));
    await a.call(setData("/t/n"));
    await a.call(getAcl("/t/n"));
    await a.call(create("/t/m", { acl: [acl(31, "nope", "x")] }));
    await a.call(setData("/zookeeper/config", "x"));
    await a.call(setData("/zookeeper/config", ""));
  }),
]);

for (const algorithm of ["MD5", "SHA-256", "sha512/256", "SHA3-384"]) {
  const config = {
    "DigestAuthenticationProvider.digestAlg": algorithm,
    "DigestAuthenticationProvider.superDigest": "",
  };
  defineDifferentialSuite(`digest ids by ${algorithm}`, { config }, [
    scenario("ids are hashed with it", async (t) => {
      const a = await t.connect("a");
      await a.call(auth("digest", "ann:pw"));
      await a.call(whoAmI);
      await a.call(create("/t/n", { acl: [acl(31, "auth", "")] }));
      await a.call(getAcl("/t/n"));
      await a.call({ op: 2, label: "delete /t/n", body: new Packer().buffer("/t/n").int(-1).done() });
    }),
  ]);
}

const INTEGERS = ["6", "7", "0", "-6", "+6", "06", "2147483646", "-2147483648"];
const OTHER_NUMBERS = [" 6", "6.0", "6_", "x", "", null, "2147483649"];
const KEYS: [string | null, (string | null)[]][] = [
  [null, ["7", null, ""]],
  ["", ["7"]],
  ["3", [...INTEGERS, ...OTHER_NUMBERS]],
  ["-3", ["6", "7"]],
  ["0", ["7", "x"]],
  ["x", ["7"]],
  ["3\n", ["6"]],
];

const PACKAGE = "org.apache.zookeeper.server.auth";
const PROVIDERS = {
  "authProvider.1": `${PACKAGE}.EnsembleAuthenticationProvider`,
  "authProvider.x509": `${PACKAGE}.X509AuthenticationProvider`,
  "authProvider.sasl": `${PACKAGE}.SASLAuthenticationProvider`,
  "authProvider.other": "com.example.Unknown",
  ensembleAuthName: "zoo,animals",
};
defineDifferentialSuite("further schemes, without TLS and without a login", { config: PROVIDERS }, [
  scenario("auth packets and ACLs", async (t) => {
    for (const scheme of ["ensemble", "x509", "sasl", "other", "key"]) {
      const a = await t.connect(scheme);
      for (const id of ["zoo", "CN=a", ""]) await a.call(create("/t/n", { acl: [acl(31, scheme, id)] }));
      for (const data of ["zoo", "animals", "", null, "CN=a"]) {
        const seen = await a.call(auth(scheme, data));
        if (/err=0/.test(seen)) await a.call(whoAmI);
        else break;
      }
    }
  }),
]);

const KEY_PROVIDER = { "authProvider.1": `${PACKAGE}.KeyAuthenticationProvider` };
defineDifferentialSuite("scheme key", { config: KEY_PROVIDER }, [
  scenario("a number is accepted that the one in /key divides", async (t) => {
    const a = await t.connect("a");
    await a.call(auth("key", "anything"));
    await a.call(whoAmI);
    await a.call(create("/t/own", { acl: [acl(31, "auth", "")] }));
    await a.call(create("/t/named", { acl: [acl(31, "key", "7")] }));
    await a.call(getAcl("/t/own"));
    await a.call(getData("/t/own"));
    await a.call(getData("/t/named"));
    await a.call(create("/key", { data: null }));
    for (const [key, tried] of KEYS) {
      await a.call(setData("/key", key));
      for (const number of tried) {
        const b = await t.connect(`key ${key}, ${number}`);
        if (/err=0/.test(await b.call(auth("key", number)))) await b.call(whoAmI);
        else await b.untilClosed();
      }
    }
    const outsider = await t.connect("stranger");
    await outsider.call(getData("/t/own"));
    await a.call(remove("/key"));
  }),
]);

/** The scenario driver's handshake, the first on a cold JVM, must arrive within this time too. */
const SHORT_TIMEOUT = { "zookeeper.nio.sessionlessCnxnTimeout": "2000" };
defineDifferentialSuite("connections without a session", { systemProperties: SHORT_TIMEOUT }, [
  scenario("one that never says anything is closed", async (t) => {
    const silent = await t.open("silent");
    const half = await t.open("half");
    await half.sendAndWatchEnd(Buffer.from("0000002d0000", "hex"), "says half a ConnectRequest");
    await silent.untilClosed("says nothing");
  }),
]);

const LARGE = { largeRequestThreshold: 1000, largeRequestMaxBytes: 2500 };
defineDifferentialSuite("limits of large requests", { config: LARGE }, [
  scenario("one above the sum of all ends the connection", async (t) => {
    const a = await t.connect("a");
    await a.call(setData("/t", Buffer.alloc(900)));
    await a.call(setData("/t", Buffer.alloc(2000)));
    await a.call(setData("/t", Buffer.alloc(2000)));
    await a.sendAndWatchEnd(frameOf(setData("/t", Buffer.alloc(4000)), 9), "4000 bytes");
    await a.reconnect();
    await a.call(exists("/t"));
  }),
]);

const LOW_LIMITS = {
  globalOutstandingLimit: 2,
  request_throttle_max_requests: 2,
  request_throttle_stall_time: 10,
};
defineDifferentialSuite("back pressure", { config: LOW_LIMITS }, [
  scenario("a hundred pipelined requests are all answered, in order", async (t) => {
    const a = await t.connect("a");
    const creates = Array.from({ length: 50 }, (_, i) => create(`/t/n${i}`, { data: "" }));
    const reads = Array.from({ length: 50 }, (_, i) => getData(`/t/n${i}`));
    await a.pipeline([...creates, ...reads], { as: "fifty creates and fifty reads" });
    await a.call(getChildren("/t"));
  }),
]);

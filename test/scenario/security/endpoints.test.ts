import { connect as connectTcp } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FOUR_LETTER_WORDS } from "../../../src/admin/four-letter-words/word-table.ts";
import { HEALTH_CHECKS } from "../../../src/admin/http/health.ts";
import { encodeNotification } from "../../../src/core/election/notification.ts";
import { encodeElectionFrame, encodeInitialMessage } from "../../../src/protocol/election-wire.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";
import { rejectionNote } from "../../../src/transport/tls/rejection-note.ts";
import { frame } from "../../support/clients/wire-client.ts";
import { connectPayload } from "../../support/core/core-harness.ts";
import { QuorumSecrets } from "../../support/ensemble/quorum-secrets.ts";
import { freePort } from "../../support/free-port.ts";
import { readDocs, tableWith } from "../../support/repository/generated-section.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

// Walks the table of docs/guides/security.md on an ensemble that has the settings of that page. Server 2 leads and server 1
// follows. Server 3 is not started, so that a caller can claim its id.

const HOST = "127.0.0.1";
const PAGE = readDocs("guides/security.md");
const secrets = new QuorumSecrets();
const trusted = secrets.testCa.issue("server");
const foreign = new TestCa("Other").issue("stranger");
let ensemble: InProcessEnsemble;
let observerMasterPort: number;

/** The page's settings, with this test's files and with free ports on the loopback interface. */
function closedSettings(): Record<string, string> {
  const block = [...PAGE.matchAll(/```properties\n(.*?)\n```/gs)]
    .map(([, text]) => text!)
    .find((text) => text.includes("admin.forceHttps"))!
    .replaceAll("/etc/zookeeper/tls/keystore.pem", secrets.write(trusted))
    .replaceAll("/etc/zookeeper/tls/truststore.pem", secrets.write(secrets.testCa.pem))
    .replace(/Port=\d+/g, "Port=0");
  return {
    ...Object.fromEntries(block.split(/\n+/).map((line) => line.split("="))),
    ...Object.fromEntries(ensemble.ids.map((id) => [`server.${id}`, ensemble.member(id).line.split(";")[0]])),
    secureClientPortAddress: HOST,
    "metricsProvider.httpHost": HOST,
    "admin.enableServer": "true",
    "admin.serverAddress": HOST,
    "admin.serverPort": "0",
    observerMasterPort: String(observerMasterPort),
  };
}

beforeAll(async () => {
  // Long limits keep a busy machine from causing an election, which would change the zxid.
  ensemble = await InProcessEnsemble.create(3, { tickTime: "5000" });
  observerMasterPort = await freePort();
  for (const id of [1, 2]) await ensemble.startWith(id, {}, closedSettings());
  for (const id of [1, 2]) await ensemble.server(id).ready();
  expect(await ensemble.untilServing()).toBe(2);
}, 60_000);

afterAll(async () => {
  await ensemble.end();
  secrets.dispose();
});

const UNKNOWN_CA = ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", "UNABLE_TO_VERIFY_LEAF_SIGNATURE"];
/** All that an untrusted caller may receive: nothing, a TLS alert, or the reason why its certificate was rejected. */
const REJECTIONS = [
  "",
  "\x15\x03\x03\0\x02\x02F",
  ...UNKNOWN_CA.map((code) => rejectionNote(code).toString("latin1")),
];

interface Endpoint {
  port(): number | null;
  /** An untrusted caller tries all of them. A trusted caller gets `answer` to the first. */
  readonly requests: readonly (string | Uint8Array)[];
  readonly answer: string;
}

const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: ${HOST}\r\nConnection: close\r\n\r\n`;
const leaderPort = (field: number) => () => Number(ensemble.member(2).line.split(":")[field]);
const VOTE = {
  leader: 3,
  zxid: ZXID_ZERO,
  electionEpoch: 1,
  peerEpoch: 0,
  version: 2,
  state: "looking",
} as const;
/** OBSERVERINFO of server 3, and the start of the LEADERINFO for epoch 1 that answers it. */
const LEARNER = {
  requests: [
    Buffer.from(
      "00000010 0000000000000000 0000000c 0000000000000003 00010000 ffffffff".replaceAll(" ", ""),
      "hex",
    ),
  ],
  answer: "\0\0\0\x11\0\0\0\x01",
};

const ENDPOINTS: Readonly<Record<string, Endpoint>> = {
  client: {
    port: () => ensemble.server(2).secureClientPort,
    requests: [frame(connectPayload({ timeoutMs: 0x1_0203 }))],
    answer: "\0\x01\x02\x03",
  },
  "four-letter commands": {
    port: () => ensemble.server(2).secureClientPort,
    requests: ["srvr", ...Object.keys(FOUR_LETTER_WORDS)],
    answer: "Zookeeper version",
  },
  election: {
    port: leaderPort(2),
    requests: [
      Buffer.concat([
        encodeInitialMessage(3, [{ host: HOST, port: 0 }], 1),
        encodeElectionFrame(encodeNotification(VOTE, new Uint8Array(0))),
      ]),
    ],
    answer: "server.1=",
  },
  quorum: { port: leaderPort(1), ...LEARNER },
  "observer master": { port: () => observerMasterPort, ...LEARNER },
  admin: {
    port: () => ensemble.server(2).adminPort,
    requests: [
      "/commands/stats",
      "/commands/stat_reset",
      "/commands/snapshot",
      "/v1/znodes/",
      "/v1/watch?path=/&from=state",
      "/",
      ...Object.keys(HEALTH_CHECKS),
    ].map(get),
    answer: "200 OK",
  },
  metrics: {
    port: () => ensemble.server(2).secureMetricsPort,
    requests: [get("/metrics")],
    answer: "200 OK",
  },
};

/** Returns all that the server sends until it closes the connection or has sent the endpoint's expected reply. */
function call(
  { port, answer }: Endpoint,
  request: string | Uint8Array,
  tls?: ConnectionOptions,
): Promise<string> {
  const at = { host: HOST, port: port()! };
  const socket = tls === undefined ? connectTcp(at) : connectTls({ ...at, ca: secrets.testCa.pem, ...tls });
  let received = "";
  socket.write(request);
  socket.on("data", (bytes: Buffer) => {
    received += bytes.toString("latin1");
    if (received.includes(answer)) socket.destroy();
  });
  return new Promise((resolve) => socket.on("error", () => {}).on("close", () => resolve(received)));
}

function state(): unknown {
  return [ensemble.roles(), ...[1, 2].map((id) => ensemble.server(id).view.statistics().lastProcessedZxid)];
}

it("the page lists every port that the server reports as open", () => {
  const listed = tableWith(PAGE, "election").map(([name]) => name);
  expect(listed).toEqual(Object.keys(ENDPOINTS));
  const line = ensemble
    .member(2)
    .log.messages("info")
    .find((each) => each.startsWith("open ports:"))!;
  const opened = [...line.matchAll(/[:;] (?:secure )?([a-z ]+) \S+:\d+ \(/g)].map(([, name]) => name);
  expect(opened).toEqual(listed.filter((name) => name !== "four-letter commands"));
});

describe.each(Object.entries(ENDPOINTS))("%s", (_, endpoint) => {
  it.each([
    ["without TLS", undefined],
    ["without a certificate", {}],
    ["with a certificate from another authority", { key: foreign, cert: foreign }],
  ])("a caller %s learns nothing and changes nothing", async (_, tls) => {
    const before = state();
    const answers = await Promise.all(endpoint.requests.map((request) => call(endpoint, request, tls)));
    for (const answer of answers) expect(REJECTIONS).toContain(answer);
    expect(state()).toEqual(before);
  });
});

// These come last, because a trusted client changes the state.
it.each(Object.entries(ENDPOINTS))("%s answers the same request of a trusted caller", async (_, endpoint) => {
  expect(await call(endpoint, endpoint.requests[0]!, { key: trusted, cert: trusted })).toContain(
    endpoint.answer,
  );
});

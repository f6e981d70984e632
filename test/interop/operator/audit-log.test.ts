import { afterAll, beforeAll, expect, test } from "vitest";
import {
  type ServerKind,
  type ServerProcess,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { RawConnection } from "../../support/wire/raw-connection.ts";
import {
  acl,
  auth,
  check,
  closeSession,
  create,
  multi,
  OPEN,
  reconfig,
  remove,
  setAcl,
  setData,
} from "../../support/wire/requests.ts";
import { ScenarioClient } from "../../support/wire/scenario-client.ts";
import { Transcript } from "../../support/wire/transcript.ts";
import { SUBJECT } from "../support/suite.ts";

/** 3.8 omits znodes with a TTL, and logs a rejected reconfig as a success. */
const PEER: ServerKind = "apache-3.9";
const SUPER_DIGEST = "super:gG7s8t3oDEtIqF6DM9LlI/R+9Ss=";
const LAST = "/the-last";

let subjects: ServerProcess[] = [];

beforeAll(async () => {
  const systemProperties = {
    "zookeeper.audit.enable": "true",
    "zookeeper.DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
    "zookeeper.extendedTypesEnabled": "true",
  };
  const config = { clientPortAddress: "127.0.0.1" };
  subjects = await Promise.all(
    [SUBJECT, PEER].map((kind) => startServerProcess(kind, { config, systemProperties })),
  );
  // Apache serves clients before it logs its start, so a request could overtake that line.
  const hasLoggedStart = (subject: ServerProcess) => subject.log().includes("operation=serverStart");
  await until("the start in the audit log", () => subjects.every(hasLoggedStart), 30_000);
});
afterAll(async () => {
  await Promise.all(subjects.map((subject) => subject.dispose()));
});

/** Every kind of change and rejection, by a client with several identities. */
async function act(subject: ServerProcess): Promise<void> {
  const transcript = new Transcript(0n);
  const client = new ScenarioClient("one", transcript, subject.port, await RawConnection.open(subject.port));
  await client.handshake({ timeoutMs: 30_000 });
  await client.call(create("/plain"));
  await client.call(create("/plain"));
  await client.call(auth("digest", "super:super"), { xid: -4 });
  await client.call(create("/by-super"));
  await client.call(auth("digest", "bob:secret"), { xid: -4 });
  for (const flags of [0, 1, 2, 3]) await client.call(create(`/n${flags}-`, { flags }));
  await client.call(create("/container", { op: 19, flags: 4 }));
  await client.call(create("/ttl", { op: 21, flags: 5 }));
  await client.call(create("/none/s-", { flags: 2 }));
  const secret = acl(1, "digest", "bob:fyVmFCwVbTJYrznoSu1koqYEYF0=");
  await client.call(setAcl("/plain", [secret, ...OPEN]));
  await client.call(setAcl("/plain", [acl(31, "auth", "")]));
  await client.call(setAcl("/none", [secret]));
  await client.call(setAcl("/n0-", [acl(31, "nonsense", "x")]));
  await client.call(setData("/plain"));
  await client.call(setData("/plain", "z", 77));
  await client.call(remove("/plain"));
  await client.call(remove("/plain"));
  await client.call(
    multi(
      create("/m"),
      create("/m/s-", { flags: 2 }),
      create("/m/e", { flags: 1 }),
      check("/m"),
      setData("/m"),
    ),
  );
  await client.call(multi(create("/m2"), create("/m2/ttl", { op: 21, flags: 5 }), remove("/n0-")));
  await client.call(multi(create("/m3"), remove("/none")));
  await client.call(reconfig("server.1=a:1:2;3", null, null));
  await client.call(create(LAST));
  await client.call(closeSession);
}

/** The lines without run-specific values. Identities and the ephemerals of one session are sorted. */
async function auditLog(subject: ServerProcess): Promise<string[]> {
  const lines = await until(
    "the end of the session in the audit log",
    () => {
      const found = subject.log().match(/(?<=Slf4jAuditLogger(?::| -) ).*/g) ?? [];
      return found.filter((line) => line.includes("ephemeralZNodeDeletion")).length === 3 ? found : undefined;
    },
    10_000,
  );
  const masked = lines.map((line) =>
    line
      .replace(/session=0x[0-9a-f]+/, "session=S")
      .replace(/(?<=digest:\w+:)[\w+/=]{28}(?=:)/g, "x")
      .replace(/(?<=user=)[^\t]*/, (names) => names.split(",").sort().join(",")),
  );
  const end = masked.findIndex((line) => line.includes("ephemeralZNodeDeletion"));
  return [...masked.slice(0, end), ...masked.slice(end).sort()];
}

test("the audit log has Apache's lines, but no digests", async () => {
  await Promise.all(subjects.map(act));
  const [ours, theirs] = await Promise.all(subjects.map(auditLog));
  expect(ours).toContainEqual(expect.stringContaining(LAST));
  expect(ours).toEqual(theirs);
  if (SUBJECT === "menagerie") expect(subjects[0]!.log()).not.toMatch(/digest:\w+:(?!x:)/);
});

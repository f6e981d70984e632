import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { KerberosService } from "../../../src/transport/kerberos/kerberos-service.ts";
import { KerberosUser } from "../../../src/transport/kerberos/kerberos-user.ts";
import { until } from "../../support/until.ts";
import { type Kdc, startKdc } from "../support/kdc.ts";
import { enterRealm, SERVICE } from "./realm.ts";

let kdc: Kdc;
let service: KerberosService;
let user: KerberosUser;

beforeAll(async () => {
  kdc = await startKdc();
  enterRealm(kdc);
  service = new KerberosService({
    principal: SERVICE,
    keyTab: kdc.keytab(SERVICE, "HTTP/localhost"),
    configFile: undefined,
  });
  user = new KerberosUser({ keyTab: kdc.keytab("alice") });
});

afterAll(async () => {
  service.close();
  user.close();
  vi.unstubAllEnvs();
  await kdc.stop();
});

/** Runs an exchange in which `change` may replace the client's tokens. Returns the user, or why it failed. */
async function exchange(
  change = (token: Uint8Array, _step: number) => token,
  target = SERVICE,
  as = user,
): Promise<string> {
  const initiator = as.begin(target);
  const acceptor = service.begin();
  let token: Uint8Array | Error | undefined = await initiator.start();
  for (let step = 0; token instanceof Uint8Array; step++) {
    const answer = await acceptor.respond(change(token, step));
    if (answer.kind !== "challenge") return answer.kind === "accepted" ? answer.user : answer.reason;
    token = await initiator.respond(answer.token);
  }
  return String(token);
}

const ALICE = "alice@MENAGERIE.TEST";

it("rejects the tokens of an earlier exchange", async () => {
  const earlier: Uint8Array[] = [];
  const record = (token: Uint8Array): Uint8Array => {
    earlier.push(token);
    return token;
  };
  expect(await exchange(record)).toBe(ALICE);
  expect(await exchange(() => earlier[0]!)).toContain("the token has been used before");
  expect(await exchange((token, step) => (step === 2 ? earlier[2]! : token))).toContain(
    "not signed with its session key",
  );
});

it("rejects a final token that is truncated or has any byte changed", async () => {
  for (let at = 0; at < 32; at++) {
    // Byte 6 counts rotations by 256 bytes, which leave this token as it is.
    if (at === 6) continue;
    expect(await exchange((token, step) => (step === 2 ? token.with(at, token[at]! ^ 1) : token))).toContain(
      "not signed",
    );
    expect(await exchange((token, step) => (step === 2 ? token.subarray(0, at) : token))).toContain(
      "not signed",
    );
  }
});

it("rejects a damaged or oversized ticket", async () => {
  expect(await exchange((token) => token.subarray(0, 100))).toMatch(/^Kerberos: /);
  expect(await exchange((token) => token.with(-1, token.at(-1)! ^ 1))).toMatch(/^Kerberos: /);
  expect(await exchange(() => new Uint8Array(65_537))).toContain("the limit is 65536 bytes");
});

it("rejects a ticket for another service of the same keytab", async () => {
  expect(await exchange(undefined, "HTTP/localhost")).toContain(
    "the ticket is for HTTP/localhost@MENAGERIE.TEST",
  );
});

it("obtains a new ticket from the keytab when the old one has expired", async () => {
  const brief = new KerberosUser({ keyTab: kdc.keytab("brief") });
  onTestFinished(() => brief.close());
  kdc.admin("modprinc", "-maxlife", "2 seconds", "brief");
  const issued = (): number =>
    readFileSync(`${kdc.directory}/kdc.log`, "utf8").match(/AS_REQ.*ISSUE.*brief@/g)?.length ?? 0;
  const isRenewed = async () =>
    (await exchange(undefined, SERVICE, brief)) === "brief@MENAGERIE.TEST" && issued() > 1;
  await until("a login with a second ticket", isRenewed, 60_000);
});

it("replaces a helper process that has died", async () => {
  expect(await exchange()).toBe(ALICE);
  const helpers = (): string[] =>
    readFileSync(`/proc/self/task/${process.pid}/children`, "utf8")
      .trim()
      .split(" ")
      .filter((pid) => readFileSync(`/proc/${pid}/comm`, "utf8").startsWith("menagerie-kerb"));
  await until("only the two open logins have helpers", () => helpers().length === 2, 30_000);
  for (const pid of helpers()) process.kill(Number(pid));
  await until("the helpers have ended", () => helpers().length === 0, 30_000);
  expect(await exchange()).toBe(ALICE);
});

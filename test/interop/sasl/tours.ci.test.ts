import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { inFullTier } from "../../support/suites/tiers.ts";
import { type Kdc, startKdc } from "../support/kdc.ts";
import { peers, REPOSITORY } from "../support/peers.ts";
import { expectSameRun } from "../support/same-program.ts";
import { enterRealm, JAVA, loginFlags, SERVICE, saslServer } from "./realm.ts";

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const PASSWORD = "tour-s3cr3t";
let kdc: Kdc;

beforeAll(async () => {
  kdc = await startKdc();
  enterRealm(kdc);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await kdc.stop();
});

// Both servers require SASL, so a tour can only finish if each of its connections has logged in.
describe.each(["DIGEST-MD5", "GSSAPI"])(
  "over %s, clients get the same results on our server and on Apache",
  { timeout: 240_000 },
  (mechanism) => {
    const isKerberos = mechanism === "GSSAPI";
    const jaas = (): string =>
      isKerberos
        ? kdc.jaasSection("Server", SERVICE) + kdc.jaasSection("Client", "alice")
        : `Server { ${DIGEST} user_alice="${PASSWORD}"; }; Client { ${DIGEST} username=alice password="${PASSWORD}"; };`;

    it.each(["ClientTour", ...inFullTier("CuratorTour")])("%s", async (program) => {
      const java = [...JAVA, ...loginFlags(kdc, jaas()), "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"];
      const command = (address: string) => [...java, "-cp", peers().javaPrograms39, program, address];
      expect((await expectSameRun(command, {}, saslServer(kdc, {}, jaas()))).at(-1)).toBe("done");
    });

    it("the C client with Cyrus SASL", async () => {
      const login = isKerberos
        ? { TOUR_SASL_HOST: "localhost", KRB5CCNAME: kdc.ticketCache("alice") }
        : {
            TOUR_SASL_HOST: "zk-sasl-md5",
            TOUR_SASL_USER: "alice",
            TOUR_SASL_PASSWORD_FILE: kdc.write(PASSWORD),
          };
      const env = { TOUR_SASL_MECHANISM: mechanism, ...login };
      const command = (address: string) => [join(REPOSITORY, ".cache/interop/c-sasl/tutorial"), address];
      expect((await expectSameRun(command, { env }, saslServer(kdc, {}, jaas()))).at(-1)).toBe("done");
    });
  },
);

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestCa } from "../security/test-ca.ts";
import { temporaryDirectory } from "../servers/test-server.ts";

/** The key or system property that names the JAAS file. */
export const JAAS = "java.security.auth.login.config";

/** The settings after each round of restarts on the way to required SASL. The first has none. */
export const SASL_STEPS: readonly Record<string, string>[] = [0, 1, 2, 3].map((step) => ({
  "quorum.auth.enableSasl": String(step >= 1),
  "quorum.auth.learnerRequireSasl": String(step >= 2),
  "quorum.auth.serverRequireSasl": String(step >= 3),
}));
export const SASL_REQUIRED = SASL_STEPS[3]!;

/** The same on the way to TLS. */
export const TLS_STEPS: readonly Record<string, string>[] = [
  { sslQuorum: "false", portUnification: "false" },
  { sslQuorum: "false", portUnification: "true" },
  { sslQuorum: "true", portUnification: "true" },
  { sslQuorum: "true", portUnification: "false" },
];

const DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** Temporary stores and JAAS files for the links between servers. */
export class QuorumSecrets {
  readonly testCa = new TestCa();
  readonly #directory = temporaryDirectory("quorum-secrets");
  #count = 0;

  /** Writes a new file and returns its path. */
  write(text: string, extension = "pem"): string {
    const path = join(this.#directory, `${++this.#count}.${extension}`);
    writeFileSync(path, text);
    return path;
  }

  /** The settings of a server that uses TLS only. */
  tls(keyStore: string = this.testCa.issue("server")) {
    return {
      sslQuorum: "true",
      "ssl.quorum.keyStore.location": this.write(keyStore),
      "ssl.quorum.trustStore.location": this.write(this.testCa.pem),
    };
  }

  /** The setting for a JAAS file that logs in with `password` and accepts the same one. */
  digest(password = "quorum-s3cr3t"): Record<string, string> {
    const text = `QuorumServer { ${DIGEST_MODULE} user_peer="${password}"; };
      QuorumLearner { ${DIGEST_MODULE} username="peer" password="${password}"; };`;
    return { [JAAS]: this.write(text, "conf") };
  }

  dispose(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

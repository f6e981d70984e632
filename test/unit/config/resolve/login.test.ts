import { describe, expect, test } from "vitest";
import type { Config } from "../../../../src/config/config.ts";
import { configFromEntries } from "../../../../src/config/load.ts";
import { hashed } from "../../../../src/config/resolve/resolve-login.ts";
import { GBK_COMMENT, SAVED } from "../../../support/repository/saved-text.ts";

const JAAS = `Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_super="adminsecret"
  user_bob="bobsecret";
};`;
const SASL = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

function resolve(entries: Record<string, string>, files: Record<string, string | Buffer>): Config {
  const readFile = (path: string): Uint8Array | undefined =>
    Object.hasOwn(files, path) ? Buffer.from(files[path]!) : undefined;
  return configFromEntries({ dataDir: "/data", clientPort: "1", ...entries }, [], readFile);
}

const users = (entries: Record<string, string>, files: Record<string, string | Buffer>) =>
  Object.fromEntries(
    [...(resolve(entries, files).auth.saslLogin?.digestUsers ?? [])].map(([user, secret]) => [
      user,
      secret.reveal(),
    ]),
  );

const AT = { "java.security.auth.login.config": "/jaas.conf" };

describe("SASL users", () => {
  test("come from the JAAS section Server, and no password is kept in plain text", () => {
    const found = users(AT, { "/jaas.conf": JAAS });
    // printf 'bob:zk-sasl-md5:bobsecret' | md5sum
    expect(found).toEqual({
      super: hashed("super", "adminsecret"),
      bob: "fff08f480333e7694a6455b4a1d5b656",
    });
    expect(JSON.stringify(found)).not.toContain("secret");
  });

  test("can come from the section that sasl.serverconfig names", () => {
    const file = JAAS.replace("Server", "Zoo");
    expect(users({ ...AT, "sasl.serverconfig": "Zoo" }, { "/jaas.conf": file })).toHaveProperty("bob");
  });

  test("super has the password of SASLAuthenticationProvider.superPassword, if there is such a user", () => {
    const entries = { ...AT, "SASLAuthenticationProvider.superPassword": "other" };
    expect(users(entries, { "/jaas.conf": JAAS }).super).toBe(hashed("super", "other"));
    const without = JAAS.replace('user_super="adminsecret"', "");
    expect(users(entries, { "/jaas.conf": without })).not.toHaveProperty("super");
  });

  test("can come from a password file, which takes precedence and may be saved by any editor", () => {
    const entries = { ...AT, "sasl.passwordFile": "/passwords" };
    const text = `\ufeff# people\r\nann:zk-sasl-md5:${hashed("ann", "a")}\r\n\r\nbob:zk-sasl-md5:${hashed("bob", "new")}\r\nzoe:other:${hashed("zoe", "z")}`;
    for (const file of [text, Buffer.concat([Buffer.from(`${text}\n`), GBK_COMMENT])]) {
      const found = users(entries, { "/jaas.conf": JAAS, "/passwords": file });
      expect(Object.keys(found).sort()).toEqual(["ann", "bob", "super"]);
      expect(found.bob).toBe(hashed("bob", "new"));
    }
  });

  test("are absent if no file defines them, and that is logged", () => {
    const provider = { "authProvider.1": SASL };
    const reported = (config: Config): string[] => config.notices.map(({ message }) => message);
    const foreign = resolve({ ...AT, ...provider }, { "/jaas.conf": "Client { a.B required; };" });
    expect(foreign.auth.saslLogin).toBeNull();
    expect(reported(foreign).join()).toMatch(/no user can log in by SASL: \/jaas.conf has no section Server/);
    expect(reported(resolve(provider, {})).join()).toMatch(/there is no JAAS file/);
  });

  test("login modules that no user can log in with are reported", () => {
    const kerberos = 'com.sun.security.auth.module.Krb5LoginModule required principal="zookeeper/a";';
    const file = `Server { ${kerberos} com.example.Mine required; };`;
    expect(resolve(AT, { "/jaas.conf": file }).notices).toContainEqual({
      level: "warn",
      code: "sasl-without-users",
      key: "java.security.auth.login.config",
      message:
        "/jaas.conf, section Server: no user can log in by com.example.Mine: this server knows DIGEST-MD5 and Kerberos only",
    });
  });

  test.each([
    [AT, {}, /java.security.auth.login.config=\/jaas.conf: there is no such file/],
    [
      { "sasl.passwordFile": "/p" },
      {},
      /sasl.passwordFile=\/p: there is no such file. Make it: menagerie passwd/,
    ],
    [AT, { "/jaas.conf": "Server {\n a" }, /\/jaas.conf line 2: expected required, requisite/],
    [{ "sasl.passwordFile": "/p" }, { "/p": "# x\nbob:secret\n" }, /\/p line 2: is not user:realm:hash/],
  ])("%j %j", (entries, files, message) => {
    expect(() => resolve(entries as Record<string, string>, files as Record<string, string>)).toThrow(
      message,
    );
  });
});

describe("a Kerberos login", () => {
  const section = `Server { Krb5LoginModule required useKeyTab=true keyTab="\${keys}/\${unknown}" principal="zk/a@OWN"; };`;
  const loginWith = (files: Record<string, string | Uint8Array>) => {
    const all: typeof files = { "/jaas.conf": section, ...files };
    const entries = { dataDir: "/data", clientPort: "1", ...AT, "java.security.krb5.conf": "/krb5.conf" };
    const readFile = (path: string) => (all[path] === undefined ? undefined : Buffer.from(all[path]));
    return configFromEntries(entries, ["-Dkeys=/etc/keys"], readFile).auth.saslLogin;
  };

  test("may refer to system properties", () => {
    expect(loginWith({ "/krb5.conf": "" })?.kerberos?.keyTab).toBe(`/etc/keys/\${unknown}`);
  });

  test.each(Object.entries(SAVED))("takes the default realm from krb5.conf: %s", (_name, save) => {
    const more = save("[libdefaults]\n# default_realm = OLD\n  default_realm = EXAMPLE.COM\n");
    expect(loginWith({ "/krb5.conf": save("include /more\n"), "/more": more })?.defaultRealm).toBe(
      "EXAMPLE.COM",
    );
  });

  test("falls back to the server's own realm, but rejects a missing krb5.conf", () => {
    expect(loginWith({ "/krb5.conf": "include /krb5.conf" })?.defaultRealm).toBe("OWN");
    expect(() => loginWith({})).toThrow("java.security.krb5.conf=/krb5.conf: there is no such file");
  });
});

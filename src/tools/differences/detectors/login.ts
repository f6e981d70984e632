import { type Detector, detector, matching, rejectionText } from "../difference.ts";

/** Rules whose Java patterns cannot be translated. */
export const principalRules = detector("auth-to-local", "refused", ({ invalidValues }) =>
  invalidValues.filter(({ key }) => key?.endsWith("auth_to_local")).map(rejectionText),
);

/** A JAAS section that uses Kerberos. */
export const kerberos = detector("kerberos", "note", ({ logins }) => {
  const [name] = [...logins].find(([, login]) => login.kerberos !== undefined) ?? [];
  return name && `The JAAS section ${name} uses Kerberos`;
});

/** A JAAS section with two sources of Kerberos credentials. */
export const ticketCache = detector("ticket-cache", "note", ({ logins }) =>
  [...logins].map(
    ([name, { kerberos: login }]) =>
      login?.keyTab !== undefined && login.usesTicketCache && `The JAAS section ${name} has both`,
  ),
);

/** The URL is not shown, because it can contain a password. */
export const jaasUrl = detector(
  "jaas-url",
  "refused",
  (setup) =>
    matching(setup, /^java\.security\.auth\.login\.config==?(?!file:)\w{2,}:/i).length > 0 &&
    "java.security.auth.login.config is a URL that Menagerie does not fetch. Name a local file.",
);

/** The name is not shown, because it can be part of a password. */
export const jaasVariable = detector(
  "jaas-variable",
  "note",
  ({ jaasText, flags }) =>
    [...jaasText.matchAll(/\$\{([^}]+)\}/g)].some(
      ([, name]) => !flags.properties.has(name!) && !/^(\/$|user\.|java\.|file\.separator)/.test(name!),
    ) && "The JAAS file refers to a property that no flag sets",
);

/** SASL between servers that is enabled but not required, and has no section. */
export const quorumLoginMissing = detector(
  "quorum-login-missing",
  "note",
  (setup) =>
    setup.jaasText !== "" &&
    !setup.logins.has(setup.values.get("quorum.auth.server.saslLoginContext") ?? "QuorumServer") &&
    matching(setup, /^quorum\.auth\.enableSasl=true$/i)[0],
);

/** SASL between servers that is enabled but not required. */
export const quorumLoginOptional = detector(
  "quorum-login-optional",
  "note",
  (setup) =>
    matching(setup, /^quorum\.auth\.serverRequireSasl=true$/i).length === 0 &&
    matching(setup, /^quorum\.auth\.enableSasl=true$/i)[0],
);

/** In FIPS mode, recent releases of Apache reject every DIGEST-MD5 login. */
export const fipsMode: Detector = {
  id: "fips-mode",
  find: (setup) =>
    matching(setup, /^fips-mode=true$/i).map((line) => {
      const [name] = [...setup.logins].find(([, { users }]) => users.size > 0) ?? [];
      if (name === undefined) return { impact: "note", text: line };
      const text = `${line} makes Apache reject the users of the JAAS section ${name}, and Menagerie admits them. Remove those users, or set fips-mode=false.`;
      return { impact: "breaks", text };
    }),
};

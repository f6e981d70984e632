import type { Check } from "./check.ts";
import type { OptionValues } from "./option-values.ts";

/** The checks of settings that weaken a protection. */
export const SECURITY_CHECKS: readonly Check<OptionValues>[] = [
  {
    id: "acls-skipped",
    level: "warning",
    when: "skipACL is on.",
    meaning: "Every client may read, change and delete everything, and use reconfig if that is enabled.",
    fix: "Remove skipACL, and give administrators a superDigest.",
    find: ({ auth }) => auth.skipsAcl && "ACLs are not checked.",
  },
  {
    id: "costly-words-open",
    level: "advice",
    when: "The whitelist allows dump, wchc or wchp.",
    meaning:
      "Anybody can list paths and sessions without logging in. With many watches that slows the server.",
    fix: "List only what you use, such as 4lw.commands.whitelist=srvr,ruok,mntr,conf,cons,envi.",
    find: ({ admin }) =>
      admin.fourLetterWords.map(
        (word) => ["*", "dump", "wchc", "wchp"].includes(word) && `The whitelist has ${word}.`,
      ),
  },
  {
    id: "whitelist-malformed",
    level: "warning",
    when: "An entry of the whitelist is not four lowercase letters or a star.",
    meaning: "The entry allows nothing, so probes and monitoring that need the word are refused.",
    fix: "Separate the words with commas, and write no quotes.",
    find: ({ admin }) =>
      admin.fourLetterWords.map(
        (word) => !/^(\*|[a-z]{4}|)$/.test(word) && `4lw.commands.whitelist has the entry ${word}.`,
      ),
  },
  {
    id: "forwarded-address-trusted",
    level: "warning",
    when: "The AdminServer trusts X-Forwarded-For and listens on all addresses.",
    meaning: "A caller that bypasses your proxy can claim any address, and so pass ACLs of the ip scheme.",
    fix: "Set admin.serverAddress to an address that only the proxy reaches.",
    find: ({ auth, admin }) =>
      auth.trustsForwardedFor &&
      admin.address === "0.0.0.0" &&
      "IPAuthenticationProvider.usexforwardedfor is on.",
  },
  {
    id: "quorum-sasl-optional",
    level: "warning",
    when: "SASL between servers is enabled but not required.",
    meaning: "A server without credentials can still join. This state is only a step of a rolling change.",
    fix: "Set quorum.auth.learnerRequireSasl on all members, and then quorum.auth.serverRequireSasl.",
    find: ({ ensemble: { sasl } }) =>
      sasl.isEnabled && !sasl.serverRequires && "quorum.auth.serverRequireSasl is off.",
  },
  {
    id: "quorum-tls-optional",
    level: "warning",
    when: "portUnification is still on beside sslQuorum.",
    meaning: "A server without a certificate can still join. This state is only a step of a rolling change.",
    fix: "Remove portUnification once all members have sslQuorum=true.",
    find: ({ ensemble }) =>
      ensemble.hasTls && ensemble.isPortUnified && "The quorum ports accept plain connections.",
  },
  {
    id: "quorum-peers-unverified",
    level: "warning",
    when: "Quorum TLS does not verify host names, or does not require a certificate.",
    meaning: "The traffic is encrypted, but a host that is not a member can impersonate one.",
    fix: "Give each member a certificate for its host, and remove the setting.",
    find: ({ ensemble, tls: { quorum } }) =>
      ensemble.hasTls && [
        !quorum.verifiesServerName && "ssl.quorum.hostnameVerification is off.",
        quorum.clientAuth !== "need" && `ssl.quorum.clientAuth is ${quorum.clientAuth}.`,
      ],
  },
  {
    id: "tls-protocol-obsolete",
    level: "warning",
    when: "A protocol older than TLS 1.2 is enabled.",
    meaning: "These protocols are insecure, and current runtimes refuse them.",
    fix: "Enable only TLSv1.2 and TLSv1.3.",
    find: ({ tls }) =>
      [tls.client, tls.quorum]
        .flatMap(({ protocol, enabledProtocols }) => [protocol ?? "", ...enabledProtocols])
        .map((name) => /^(SSLv\d|TLSv1(\.1)?)$/.test(name) && `${name} is enabled.`),
  },
];

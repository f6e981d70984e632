import type { VirtualMember } from "../virtual/virtual-member.ts";
import { type Feature, type FeatureContext, pick } from "./feature.ts";

const JAAS_FILE = "/conf/jaas.conf";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const PEER_PASSWORD = "between servers";

/** The lines of zoo.cfg that make servers and clients log in. */
export const SASL_SETTINGS = [
  "quorum.auth.enableSasl=true",
  "quorum.auth.learnerRequireSasl=true",
  "quorum.auth.serverRequireSasl=true",
  "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
  "sessionRequireClientSASLAuth=true",
];
export const SASL_FLAG = `-Djava.security.auth.login.config=${JAAS_FILE}`;
/** How the clients log in. */
export const CLIENT_LOGIN = { mechanism: "DIGEST-MD5", username: "app", password: "of clients" } as const;
/** The name of the client that has a wrong password. */
export const CLIENT_WITH_WRONG_PASSWORD = "w1";

/** Gives every server its JAAS file, and occasionally restarts one with a wrong password for a while. */
export class WrongPasswords implements Feature {
  readonly weight = 3;
  readonly #context: FeatureContext;
  #lockedOut: VirtualMember | undefined;

  constructor(context: FeatureContext) {
    this.#context = context;
    for (const member of context.members) writeJaas(member, PEER_PASSWORD);
  }

  inject(): void {
    const { members, rng, clock, count } = this.#context;
    const member = pick(members, rng)!;
    if (this.#lockedOut !== undefined || !member.isOn) return;
    count("servers with a wrong password");
    this.#restart(member, false);
    clock.after(rng.below(5000), () => void this.finish());
  }

  async finish(): Promise<void> {
    if (this.#lockedOut !== undefined) this.#restart(this.#lockedOut, true);
  }

  #restart(member: VirtualMember, isRight: boolean): void {
    const { logEvent, world } = this.#context;
    logEvent("OPERATOR", `${member.host} is restarted with ${isRight ? "the right" : "a wrong"} password`);
    this.#lockedOut = isRight ? undefined : member;
    member.kill();
    writeJaas(member, isRight ? PEER_PASSWORD : "mistyped");
    world.see({ kind: "password", server: member.sid, isRight });
    if (member.isWanted) member.start();
  }
}

function writeJaas({ disk }: VirtualMember, peerPassword: string): void {
  const sections = [
    `Server { ${MODULE} user_${CLIENT_LOGIN.username}="${CLIENT_LOGIN.password}"; };`,
    `QuorumServer { ${MODULE} user_peer="${peerPassword}"; };`,
    `QuorumLearner { ${MODULE} username="peer" password="${peerPassword}"; };`,
  ];
  disk.put(JAAS_FILE, Buffer.from(sections.join("\n")));
}

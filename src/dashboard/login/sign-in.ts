import { performance } from "../../base/real-time.ts";
import type { Client, ConnectOptions } from "../../client/index.ts";
import { absence, CallRejectedError, failureOf } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import type { Caller } from "../site.ts";
import { type DigestLogin, type Proof, proveDigest, proveLogin } from "./digest-proof.ts";
import { CLIENT_OPTIONS, connected, type Visitors } from "./visitors.ts";

/** What the sign-in form sends. */
export interface Credentials extends DigestLogin {
  readonly scheme: "digest" | "sasl" | "certificate" | "none";
}

/** Longer names share a count, which limits the memory for the counts. */
const USER_CHARS_MAX = 256;

const WRONG = "The user or the password is wrong.";
const SASL_FAILED = "The user or the password is wrong, or the servers do not offer SASL with passwords.";
const NOT_LOCAL =
  "Editing without a password needs a server's built-in dashboard, admin.trustLocalCallers=true, and a browser on that server's machine.";
const UNPROVEN =
  "This password could not be confirmed. Check it, or open a znode whose ACL gives this user the admin " +
  "permission and sign in there. To create the first user, run `menagerie init-admin USER`. If there is an " +
  "administrator already, the ACL of /operators can name further users. To create it, open `menagerie cli`, and " +
  'run `addauth digest USER:PASSWORD` and `create /operators "" auth::cdrwa`.';

/** Checks credentials and turns them into sessions. */
export class SignIn {
  readonly #visitors: Visitors;
  /** The attempts in the current minute that have not succeeded, for each address and for each of its users. */
  #attempts = new Map<string, number>();
  #minuteEndsMs = 0;
  /** The credentials of the local sign-ins whose password nothing has confirmed yet. */
  readonly #unconfirmed = new WeakMap<Client, Credentials>();

  constructor(visitors: Visitors) {
    this.#visitors = visitors;
  }

  /**
   * Resolves with a token.
   *
   * @param isLocal Somebody on this machine could use the shell instead, so no password, or one that nothing confirms,
   *   is enough. From elsewhere it is not: otherwise any password would unlock every znode with an open ACL.
   */
  async attempt(caller: Caller, credentials: Credentials, isLocal: boolean): Promise<string> {
    const isAnonymous = credentials.scheme === "none";
    if (isAnonymous && !isLocal) throw new CallRejectedError("UNPROVEN", NOT_LOCAL);
    // Wrong passwords through a proxy on this machine must not lock out a local user who needs none.
    const uncount = this.#count(isAnonymous ? "this machine" : caller.address, credentials.user);
    const client = caller.connect({ ...CLIENT_OPTIONS, ...optionsOf(credentials) });
    try {
      await connected(client);
      if (isAnonymous) {
        // A server that requires authentication rejects this read.
        await client.exists("/").catch(absence);
        const token = this.#visitors.admit(
          caller,
          { user: "Local user", isVerified: false, isAnonymous },
          client,
        );
        uncount();
        return token;
      }
      const hasCertificate = credentials.scheme === "certificate";
      const user = hasCertificate ? await certifiedUser(client, caller) : credentials.user;
      const proof = hasCertificate ? "right" : await this.#prove(client, caller, credentials);
      if (proof === "wrong") throw new CallRejectedError("AUTHFAILED", WRONG);
      if (proof === "unknown" && !isLocal) throw new CallRejectedError("UNPROVEN", UNPROVEN);
      const isVerified = proof === "right";
      const check = () => this.#isStillRight(client, caller, credentials);
      const hasPassword = isVerified && !hasCertificate;
      const token = this.#visitors.admit(
        caller,
        { user, isVerified },
        client,
        hasPassword ? check : undefined,
      );
      if (!isVerified) this.#unconfirmed.set(client, credentials);
      uncount();
      return token;
    } catch (error) {
      await client.close();
      if (failureOf(error)?.code !== "AUTHFAILED") throw error;
      if (isAnonymous)
        throw new CallRejectedError("AUTHFAILED", "This server requires a user and a password.");
      throw new CallRejectedError("AUTHFAILED", credentials.scheme === "sasl" ? SASL_FAILED : WRONG);
    }
  }

  /** Confirms the password of a sign-in later, if the ACL of a znode that its user is looking at names it. */
  async confirmAt(caller: Caller, token: string, path: string): Promise<void> {
    const visit = this.#visitors.signedIn(caller, token);
    const credentials = visit && this.#unconfirmed.get(visit.client);
    if (visit === undefined || credentials === undefined) return;
    const isForbiddenWithout = (at: string) => this.#isForbiddenWithout(caller, at);
    if ((await proveDigest(visit.client, credentials, [path], isForbiddenWithout)) !== "right") return;
    this.#unconfirmed.delete(visit.client);
    visit.operator = { user: credentials.user, isVerified: true };
  }

  async #isStillRight(client: Client, caller: Caller, credentials: Credentials): Promise<boolean> {
    if (credentials.scheme !== "sasl") return (await this.#prove(client, caller, credentials)) === "right";
    // A server checks a SASL password only for a new connection.
    const fresh = caller.connect({ ...CLIENT_OPTIONS, ...optionsOf(credentials) });
    try {
      return (await this.#prove(await connected(fresh), caller, credentials)) === "right";
    } catch (error) {
      if (failureOf(error)?.code === "AUTHFAILED") return false;
      throw error;
    } finally {
      await fresh.close();
    }
  }

  async #prove(client: Client, caller: Caller, credentials: Credentials): Promise<Proof> {
    // With allowSaslFailedClients a failed login keeps its connection, so being connected is no proof.
    if (credentials.scheme === "sasl")
      return (await client.whoAmI()).some(({ scheme }) => scheme === "sasl") ? "right" : "wrong";
    return proveLogin(client, credentials, (path) => this.#isForbiddenWithout(caller, path));
  }

  async #isForbiddenWithout(caller: Caller, path: string): Promise<boolean> {
    const read = this.#visitors.anonymous(caller).client.getAcl(path).catch(absence);
    // A server that admits no anonymous session says nothing about this password.
    return (await read.catch(() => undefined)) === "NOAUTH";
  }

  /**
   * Counts an attempt before it runs, so that parallel attempts count too. The returned function undoes the count.
   * Visitors behind a proxy share its address, so the low limit applies to each user. It does not depend on a header,
   * because a proxy may pass on whatever the visitor has sent.
   */
  #count(address: string, user: string): () => void {
    if (performance.now() >= this.#minuteEndsMs) {
      this.#attempts = new Map();
      this.#minuteEndsMs = performance.now() + 60_000;
    }
    const attempts = this.#attempts;
    const limits = [
      [JSON.stringify([address, user.slice(0, USER_CHARS_MAX)]), LIMITS.signInFailuresMax, " as this user"],
      [address, LIMITS.addressSignInFailuresMax, ""],
    ] as const;
    for (const [key, max, scope] of limits)
      if ((attempts.get(key) ?? 0) >= max)
        throw new CallRejectedError(
          "BUSY",
          `${max} sign-ins${scope} from ${address} have failed. Try again in a minute.`,
        );
    const add = (step: number): void => {
      for (const [key] of limits) attempts.set(key, (attempts.get(key) ?? 0) + step);
    };
    add(1);
    return () => add(-1);
  }
}

/** A standalone dashboard may have a certificate of its own, which says nothing about its visitor. */
async function certifiedUser(client: Client, caller: Caller): Promise<string> {
  const identity = (await client.whoAmI()).find(({ scheme }) => scheme === "x509");
  if (caller.hasCertificate && identity !== undefined) return identity.user;
  throw new CallRejectedError(
    "UNPROVEN",
    "The server knows no identity for your browser's certificate. Sign in with a password.",
  );
}

function optionsOf({ scheme, user, password }: Credentials): ConnectOptions {
  if (scheme === "certificate" || scheme === "none") return {};
  if (user === "") throw new CallRejectedError("BADARGUMENTS", "Enter the name of a user.");
  if (scheme === "sasl") return { sasl: { mechanism: "DIGEST-MD5", username: user, password } };
  if (user.includes(":"))
    throw new CallRejectedError("BADARGUMENTS", "The name of a digest user cannot contain a colon.");
  return { auth: [{ scheme, auth: `${user}:${password}` }] };
}

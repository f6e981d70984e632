import { JuteError } from "../../../protocol/jute-reader.ts";
import { AuthStatus, type AuthStep, decodeAuthStep, encodeAuthStep } from "../../../protocol/quorum-auth.ts";
import type { AsyncSaslAcceptor, AsyncSaslInitiator } from "../../../transport/kerberos/async-sasl.ts";
import { type HeldLink, LinkEndedError } from "./held-link.ts";

/** How many challenges one exchange may have (quorum-protocol 1.8). */
const CHALLENGES_MAX = 5;
const TOO_LONG = `the SASL exchange did not end after ${CHALLENGES_MAX} challenges`;
const NO_TOKEN = new Uint8Array(0);

/**
 * Logs in by SASL at the server that was dialed. With both Kerberos and DIGEST-MD5, the exchange also proves that the
 * other server knows the secret.
 *
 * @param preamble is sent only once the first token is ready. A peer that does not require SASL could otherwise
 *   conclude from the wait for a slow KDC that no login follows.
 * @throws Error with one line that says why the login failed
 */
export async function logIn(
  held: HeldLink,
  initiator: AsyncSaslInitiator,
  preamble?: Uint8Array,
): Promise<void> {
  let token = orThrow(await initiator.start());
  if (preamble !== undefined) held.link.write(preamble);
  for (let challenges = 0; challenges <= CHALLENGES_MAX; challenges++) {
    send(held, AuthStatus.inProgress, token);
    const reply = await readReply(held);
    if (reply.status === AuthStatus.success) return verifySuccess(initiator, reply.token);
    if (reply.status !== AuthStatus.inProgress)
      throw new Error(`it refused our SASL login (see its log): ${initiator.explainRejection(reply.token)}`);
    token = orThrow(await initiator.respond(reply.token ?? NO_TOKEN)) ?? NO_TOKEN;
  }
  throw new Error(TOO_LONG);
}

async function readReply(held: HeldLink): Promise<AuthStep> {
  try {
    return await held.read(decodeAuthStep);
  } catch (error) {
    if (!(error instanceof LinkEndedError || error instanceof JuteError)) throw error;
    const advice = "Check that it has quorum.auth.enableSasl=true, and see its log";
    throw new Error(`it did not answer our SASL login (${error.message}). ${advice}`);
  }
}

/** Anybody can send the status "success". Only the mechanism can tell whether the other side has proved itself. */
async function verifySuccess(initiator: AsyncSaslInitiator, token: Uint8Array | null): Promise<void> {
  const unsent = initiator.isComplete ? undefined : orThrow(await initiator.respond(token ?? NO_TOKEN));
  if (unsent !== undefined || !initiator.isComplete)
    throw new Error("it ended the SASL exchange without proving its own identity");
}

/**
 * Handles the login of a server that has dialed this one.
 *
 * @param rejectionOf returns why an authenticated user may not connect; it is called before success is reported to the
 *   peer
 * @returns the user or principal
 * @throws Error with one line that says why the login failed
 */
export async function acceptLogin(
  held: HeldLink,
  acceptor: AsyncSaslAcceptor,
  rejectionOf: (user: string) => string | undefined,
): Promise<string> {
  for (let challenges = 0; challenges <= CHALLENGES_MAX; challenges++) {
    const { token } = await held.read(decodeAuthStep);
    const step = await acceptor.respond(token ?? NO_TOKEN);
    if (step.kind === "rejected") reject(held, `its SASL login failed: ${step.reason}`, step.token);
    if (step.kind === "accepted") {
      const rejection = rejectionOf(step.user);
      if (rejection !== undefined) reject(held, rejection);
      send(held, AuthStatus.success, step.token);
      return step.user;
    }
    send(held, AuthStatus.inProgress, step.token);
  }
  reject(held, TOO_LONG);
}

function reject(held: HeldLink, reason: string, token?: Uint8Array | null): never {
  send(held, AuthStatus.error, token ?? NO_TOKEN);
  throw new Error(reason);
}

function send({ link }: HeldLink, status: number, token: Uint8Array | null): void {
  link.write(encodeAuthStep({ status, token }));
  link.flush();
}

function orThrow<T>(result: T | Error): T {
  if (result instanceof Error) throw new Error(`our SASL login failed: ${result.message}`, { cause: result });
  return result;
}

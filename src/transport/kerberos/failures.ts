import { TemporaryLoginError } from "./async-sasl.ts";

/** A known reason for which Kerberos fails. */
interface Cause {
  /** Matches the library's message, which is all that the package `kerberos` reports. */
  readonly pattern: RegExp;
  readonly text: string;
  /** The error code that reports it to a client (RFC 4120, 7.5.9). Causes without one occur only in clients. */
  readonly code?: number;
  readonly isTemporary?: true;
  /** `kinit` corrects it. */
  readonly lacksTicket?: true;
}

const CAUSES: readonly Cause[] = [
  {
    pattern: /clock skew|not yet valid/i,
    code: 37,
    text: "the clocks differ too much. Synchronise the client, the server and the KDC",
  },
  {
    pattern: /ticket expired|credential has expired/i,
    code: 32,
    lacksTicket: true,
    text: "the ticket has expired. Run kinit again, and check the clocks",
  },
  { pattern: /replay$/i, code: 34, text: "the token has been used before" },
  {
    pattern: /out of date|cannot decrypt ticket|not with enctype/i,
    code: 44,
    text: "the ticket does not match the server's key. Export the server's keytab again, or get a new ticket",
  },
  {
    pattern: /not found in keytab|the ticket is for/i,
    code: 35,
    text: "the ticket is for the wrong realm or service. Check the server's principal on both sides",
  },
  { pattern: /encryption type .* is not supported/i, code: 14, text: "the server accepts only AES tickets" },
  {
    pattern: /password incorrect|preauthentication failed|decrypt integrity check failed/i,
    text: "wrong password: the KDC has another key for this principal. Export the keytab again",
  },
  {
    pattern: /cannot find KDC/i,
    text: "wrong realm: no KDC is known for it. Check the principal and krb5.conf",
  },
  {
    pattern: /not found in Kerberos database/i,
    text: "the KDC does not know the principal. Check its name, host and realm",
  },
  {
    pattern: /cannot contact any KDC|temporarily unavailable/i,
    isTemporary: true,
    text: "the KDC cannot be reached. Check that it runs at the address in krb5.conf",
  },
  { pattern: /helper process was restarted/, isTemporary: true, text: "the exchange was interrupted" },
  {
    pattern: /no Kerberos credentials|in cache collection|no credentials cache/i,
    lacksTicket: true,
    text: "there is no ticket. Run kinit, or use a keytab",
  },
];

const BOILERPLATE = /^(Unspecified GSS failure|No credentials were supplied)[^:]*: /;

/** Explains a failure of the Kerberos library. The library's own message follows in parentheses. */
export function describeFailure(
  error: unknown,
  side: "client" | "server",
): {
  text: string;
  code: number | undefined;
  isTemporary: boolean;
  lacksTicket: boolean;
} {
  // The message may quote names from an untrusted ticket, which must not start a new line in the log.
  const detail = (error as Error).message.replace(BOILERPLATE, "").replace(/\p{C}/gu, "?");
  const cause = CAUSES.find(
    ({ pattern, code }) => (side === "client" || code !== undefined) && pattern.test(detail),
  );
  return {
    text: cause === undefined ? detail : `${cause.text} (${detail})`,
    code: cause?.code,
    isTemporary: cause?.isTemporary ?? error instanceof TemporaryLoginError,
    lacksTicket: cause?.lacksTicket ?? false,
  };
}

/** Describes the error code in a server's rejection. Apache's servers send none. */
export function describeErrorCode(code: number | undefined): string {
  const cause = code === undefined ? undefined : CAUSES.find((known) => known.code === code);
  return cause?.text ?? "see its log. Check that it uses Kerberos, and its realm, keytab and clock";
}

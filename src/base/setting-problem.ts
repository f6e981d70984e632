/** A client failure that a setting can resolve. The library and each program have their own names for the settings. */
export type SettingProblem =
  | { readonly code: "HANDSHAKE_REJECTED" | "TLS_EXPECTED" | "LOGIN_REQUIRED" | "NO_SASL_TOKEN" }
  | { readonly code: "ROLLED_BACK" }
  | { readonly code: "TOO_MANY_CALLS"; readonly limit: number }
  | { readonly code: "REPLY_TOO_LARGE"; readonly bytes: number; readonly limitBytes: number }
  | {
      readonly code: "REQUEST_TOO_LARGE";
      /** Such as "a create on /a of 10 bytes". */
      readonly request: string;
      readonly isMulti: boolean;
      readonly limitBytes: number;
    };

/** How a front end tells its user to change each setting. */
export interface SettingAdvice {
  /** Undefined if it cannot accept a read-only server. */
  readonly allowReadOnly: string | undefined;
  /** How to continue on servers that were rebuilt or restored. */
  readonly acceptRollback: string;
  readonly useTls: string;
  readonly logIn: string;
  readonly omitSasl: string;
  readonly requestLimit: string;
  readonly splitMulti: string;
  raiseReplyLimit(bytes: number, limitBytes: number): string;
}

const LIBRARY: SettingAdvice = {
  allowReadOnly: 'allow it with readOnly: "allowed"',
  acceptRollback: 'restart this program, or connect with afterRollback: "expire"',
  useTls: "pass the option `tls`",
  logIn: "pass `auth` or `sasl`",
  omitSasl: "leave the option `sasl` out",
  requestLimit: "requestBytesMax",
  splitMulti: "split it with `batches`",
  raiseReplyLimit: (_bytes, limitBytes) => `the limit replyBytesMax is ${limitBytes} bytes. Raise it`,
};

/** The reason for a failure, in the library's words, and as data if a setting can resolve it. */
export interface Reason {
  readonly message: string;
  readonly problem?: SettingProblem | undefined;
}

/** Describes a problem for a user of the library. */
export function reasonFor(problem: SettingProblem): Reason {
  return { message: problemText(problem, LIBRARY), problem };
}

/** Describes a problem. The text for a failed connection follows the server's address. */
export function problemText(problem: SettingProblem, advice: SettingAdvice): string {
  switch (problem.code) {
    case "HANDSHAKE_REJECTED": {
      const readOnly = advice.allowReadOnly === undefined ? "" : ` (then ${advice.allowReadOnly})`;
      // Servers give no reason (client-protocol 2.2), so the text lists the likely ones.
      return `closed the connection before it answered the handshake: it may have no quorum, be read-only${readOnly}, be behind what this client has seen, have too many connections, or expect TLS`;
    }
    case "ROLLED_BACK":
      return `lacks data that this client has seen, so the client waits for a server that has it. If the data was deleted or restored on purpose, ${advice.acceptRollback}`;
    case "TLS_EXPECTED":
      return `speaks TLS on this port: ${advice.useTls}, or use the plain port`;
    case "LOGIN_REQUIRED":
      return `the server serves authenticated clients only (SESSIONCLOSEDREQUIRESASLAUTH): ${advice.logIn}`;
    case "NO_SASL_TOKEN":
      return `the server does not do SASL, or it has refused the login: see its log, or ${advice.omitSasl}`;
    case "TOO_MANY_CALLS":
      return `too many calls are pending (pendingCallsMax is ${problem.limit}): await some`;
    case "REPLY_TOO_LARGE":
      return `announced a frame of ${problem.bytes} bytes; ${advice.raiseReplyLimit(problem.bytes, problem.limitBytes)}, or check that this is a ZooKeeper server`;
    case "REQUEST_TOO_LARGE":
      return `${problem.request} is over the limit of ${problem.limitBytes} bytes (${advice.requestLimit}; the server's is jute.maxbuffer, and it would close the connection): ${problem.isMulti ? advice.splitMulti : "store less in one znode"}, or raise both`;
  }
}

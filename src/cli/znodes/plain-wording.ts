const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/^KeeperErrorCode = ConnectionLoss.*/m, "No connection to a server. Check --server or MENAGERIE_SERVER."],
  [/^KeeperErrorCode = AuthFailed.*/m, "Authentication failed."],
  [/^KeeperErrorCode = Unimplemented for (.*)/m, "The server does not support this operation on $1"],
  [/^KeeperErrorCode = /m, "The server rejected the request: "],
  [/^version No is not valid : (.*)/m, "The version of $1 is not the expected one"],
  [/^Acl is not valid : /m, "Invalid ACL for "],
  [/^Arguments are not valid : /m, "Invalid arguments for "],
  [/^Quota has exceeded : /m, "Quota exceeded: "],
  [
    /^(Insufficient permission) : (.*)/m,
    "$1: $2\nPass credentials with --auth-file, --auth or MENAGERIE_AUTH.",
  ],
  [/set zookeeper\.client\.secure=true/g, "add --tls or --ca"],
  [/use addauth, or a JAAS file/g, "add --auth, or --client-configuration for SASL"],
  [/import it again with -f/g, "import it again with --overwrite"],
  [/; allow it with -r/g, ""],
];

/** Rewrites a message of the shell, which imitates Apache's, for the `menagerie` commands and their flags. */
export function plainWording(message: string): string {
  return REWRITES.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
}

/**
 * The secrets that the tests use. Include `s3cr3t` in every new password, and it is searched for automatically. The
 * other entries are passwords of recorded vectors, of kazoo's tests and of tests that share them.
 */
const SECRETS = new RegExp(
  [
    "s3cr3t",
    "adminsecret|bobsecret|correct horse",
    "apassword|jaas_password|super_secret",
    // These two are too short or too common to search for without their context.
    "ann:pw\\b|(?:super|bob|admin):secret\\b",
    "[Pp]ass(?:word|phrase)[\\\\\"'=: ]+secret\\b",
    "PRIVATE KEY-----(?:\\s|\\\\n)+[\\w+/]{16}",
  ].join("|"),
);

/** The maximum match length. Keeping this much of the previous chunk finds a secret that spans two chunks. */
const OVERLAP_CHARS = 64;

const leaks: string[] = [];

/** Searches output of the product. A finding fails the current test when it ends (see `secret-watch.ts`). */
export function searchForSecrets(where: string, output: string | Buffer): void {
  const text = output.toString("latin1");
  const at = text.search(SECRETS);
  if (at >= 0) leaks.push(`${where}: ${JSON.stringify(text.slice(Math.max(0, at - 100), at + 40))}`);
}

/** Returns a function that searches the consecutive chunks of one stream. */
export function streamSearch(where: string): (chunk: string | Buffer) => void {
  let tail = "";
  return (chunk) => {
    const text = tail + chunk.toString("latin1");
    searchForSecrets(where, text);
    tail = text.slice(-OVERLAP_CHARS);
  };
}

/** Returns and clears the findings so far. A test that deliberately shows a secret calls this itself. */
export function takeLeaks(): string[] {
  return leaks.splice(0);
}

/** An error that the user of `menagerie certs` can fix. The message says how. */
export class CertsError extends Error {
  override readonly name = "CertsError";
}

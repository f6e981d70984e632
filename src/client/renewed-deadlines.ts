// The actions on subtrees send up to 2,000 calls together. On a slow link or under a rate limit, the last of them waits
// for longer than `requestDeadlineMs` although the server keeps replying.

const RENEWS_DEADLINES = Symbol.for("menagerie.renewsDeadlines");

/** Internal options of a client whose default deadline restarts with each reply to an earlier call. */
export const RENEWED_DEADLINES: object = { [RENEWS_DEADLINES]: true };

/** Whether these options include {@link RENEWED_DEADLINES}. */
export function renewsDeadlines(options: object | undefined): boolean {
  return RENEWS_DEADLINES in Object(options);
}

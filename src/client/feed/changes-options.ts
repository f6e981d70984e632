import { abortSignal, boolean, type OptionsOf, options, typed } from "../../base/arguments/index.ts";
import { FEED_START_FORMS, parseFeedStart } from "../../protocol/feed.ts";

const start = typed<number | string>(FEED_START_FORMS, (value) => {
  const isText = typeof value === "number" || typeof value === "string";
  return isText && parseFeedStart(String(value)) !== undefined;
});

export const CHANGES = options({
  /** The feed begins after this zxid or event id. With "state" it begins with the present znodes. Default: "now". */
  from: start.default("now"),
  /** Whether the feed includes all znodes below the path. Default: true. */
  recursive: boolean.default(true),
  /** Ends the iteration without an error. */
  signal: abortSignal,
});
/** Options for `changes`. */
export interface ChangesOptions extends OptionsOf<typeof CHANGES> {}

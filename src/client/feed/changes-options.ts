import { abortSignal, boolean, mustBe, type OptionsOf, options, Schema } from "../../base/arguments/index.ts";
import { FEED_START_FORMS, parseFeedStart } from "../../protocol/feed.ts";

const start = new Schema<number | string>(FEED_START_FORMS, (value) => {
  const isText = typeof value === "number" || typeof value === "string";
  return isText && parseFeedStart(String(value)) !== undefined ? undefined : mustBe(FEED_START_FORMS, value);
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

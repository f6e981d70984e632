import { oneLineJson } from "../base/text.ts";
import type { ChangeEvent } from "../protocol/feed.ts";
import { zxidText } from "../protocol/zxid.ts";
import { dataToJson, statToJson } from "./json-forms.ts";

const CACHED_CHARS_MAX = 4 * 1024 * 1024;

/** Writes changes as server-sent events. It caches the JSON of the latest changes, which many readers get. */
export class EventFormatter {
  /** The key is the Stat object, which is unique to each change. */
  #cache = new WeakMap<object, string>();
  #cachedChars = 0;

  format(event: ChangeEvent): string {
    return `id: ${event.id}\ndata: {"id":"${event.id}",${this.#sharedFields(event)},"more":${event.more}}\n\n`;
  }

  #sharedFields({ kind, path, zxid, time, data, stat, reason }: ChangeEvent): string {
    // A redacted change has the same Stat as before, but no data.
    const known = data && stat && this.#cache.get(stat);
    if (known) return known;
    const json = {
      kind,
      path,
      zxid: zxidText(zxid),
      time,
      ...dataToJson(data),
      stat: stat && statToJson(stat),
      reason,
    };
    const fields = oneLineJson(json).slice(1, -1);
    if (stat === null || data === null) return fields;
    if (this.#cachedChars > CACHED_CHARS_MAX) {
      this.#cache = new WeakMap();
      this.#cachedChars = 0;
    }
    this.#cachedChars += fields.length;
    this.#cache.set(stat, fields);
    return fields;
  }
}

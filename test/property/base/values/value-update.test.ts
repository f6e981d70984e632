import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { encodeJson, validate } from "../../../../src/base/values/codecs.ts";
import { InvalidDataError } from "../../../../src/base/values/invalid-data-error.ts";
import { parseVerbatim } from "../../../../src/base/values/json-text.ts";
import { updateValue } from "../../../../src/base/values/value-update.ts";
import { IS_FULL_TIER } from "../../../support/suites/tiers.ts";
import {
  byName,
  type Document,
  editsOf,
  randomDocument,
  randomFeatures,
  STYLES,
  schemaOf,
} from "../../../support/update-cases.ts";

const SEEDS = IS_FULL_TIER ? 4000 : 250;
const encode = (value: unknown): string => encodeJson(value, "update");

/** A copy of an object without hidden contents may store or omit a default, which reads the same. */
function contentsOf(json: string, isSorted: boolean): Document {
  const document: Document = JSON.parse(json, (name, value) =>
    name === "zone" && value === "a" ? undefined : value,
  );
  if (isSorted) for (const list of [document.active, document.spare]) list.sort(byName);
  return document;
}

test.each(Object.entries(STYLES))(
  "an update by %s stores what the same edit of the document would",
  async (style, apply) => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const rng = createPrng(seed);
      const has = randomFeatures(rng);
      if (style === "in place") has.frozen = false;
      const { stored, fresh, name } = randomDocument(rng, has);
      const edits = Object.entries(editsOf(name, fresh));
      const [operation, edit] = edits[seed % edits.length]!;
      const [schema, json] = [schemaOf(has), encode(stored)];
      const decode = (text: string) => validate("/a", JSON.parse(text), schema);
      const result = await updateValue({
        path: "/a",
        stored: parseVerbatim(json),
        current: await decode(json),
        hasSchema: true,
        change: (current) => apply(current, edit),
        encode,
        decode,
      }).catch((error) => (error instanceof InvalidDataError ? error : Promise.reject(error)));
      const context = `seed ${seed}, ${operation}: ${json}`;
      if (result instanceof InvalidDataError) {
        // A frozen instance cannot be marked.
        const isFollowed = style === "in place" || (style === "spread" && !(has.frozen && has.class));
        const mayRefuse = has.rollout && (!isFollowed || operation.startsWith("replace"));
        expect(mayRefuse, `${result.message}; ${context}`).toBe(true);
        expect(result.message, context).toContain("z.looseObject");
        continue;
      }
      edit[0](stored);
      expect(contentsOf(result.data, has.sorted), context).toEqual(contentsOf(encode(stored), has.sorted));
    }
  },
  120_000,
);

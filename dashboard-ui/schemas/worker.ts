// The validator runs in a worker, because only a worker can be ended in the middle of a regular expression.

import { validateNow } from "../../src/tools/json-schema/validate.ts";

self.onmessage = ({ data: [schema, value] }: MessageEvent<Parameters<typeof validateNow>>) =>
  postMessage(validateNow(schema, value));
// The time limit of the first check begins with this message, so that it excludes the download.
postMessage(undefined);

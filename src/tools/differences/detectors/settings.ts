import { allOptions } from "../../../config/schema.ts";
import { EPOCH_MAX } from "../../../protocol/zxid.ts";
import { detector, matching, rejectionText } from "../difference.ts";

const DEFAULT_MAX_BUFFER = 1_048_575;

/** Values that Menagerie rejects. Those of `security.auth_to_local` have a row of their own. */
export const invalidValue = detector("invalid-value", "refused", ({ invalidValues }) =>
  invalidValues.filter(({ key }) => !key?.endsWith("auth_to_local")).map(rejectionText),
);

/** Keys of zoo.cfg that Apache ignores there, so that they take effect only after the migration. */
export const propertyInFile = detector("property-in-file", "note", ({ settings }) =>
  [...allOptions()]
    .filter(
      ({ key, isNamed, properties }) =>
        !isNamed && properties.length > 0 && !properties.includes(`zookeeper.${key}`),
    )
    .map(({ key }) => settings.get(key)?.origin.kind === "file" && `${key} is in zoo.cfg`),
);

/** A mark before a comment hides nothing from Apache. */
export const byteOrderMark = detector(
  "byte-order-mark",
  "note",
  ({ configText }) => /^\xef\xbb\xbf\w/m.test(configText) && "A key in zoo.cfg follows a byte order mark",
);

/** A limit below the default, which older znodes may exceed. */
export const smallBuffer = detector("small-buffer", "note", (setup) =>
  matching(setup, /^jute\.maxbuffer=/).filter((line) => Number(line.split("=")[1]) < DEFAULT_MAX_BUFFER),
);

/** Only a running server reports its epoch. */
export const epochLimit = detector(
  "epoch-limit",
  "refused",
  ({ epoch }) =>
    epoch >= EPOCH_MAX &&
    `Menagerie supports epochs up to ${EPOCH_MAX}. Export the tree into a new ensemble instead.`,
);

// The dashboard's pages use this file too, so it must not depend on Node.js.

import type { ImportWrite } from "../import/import-target.ts";
import type { IntendedWrite } from "./check-writes.ts";

/** A write of an import as a schema check takes it. Binary data is decoded only if a schema needs it. */
export function intendedWrite({ path, data = null, dataBase64, version }: ImportWrite): IntendedWrite {
  return {
    path,
    isNew: version === undefined,
    get data() {
      if (dataBase64 === undefined) return data;
      const binary = atob(dataBase64.replace(/[\s=]/g, "").replaceAll("-", "+").replaceAll("_", "/"));
      return Uint8Array.from(binary, (character) => character.charCodeAt(0));
    },
  };
}

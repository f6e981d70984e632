import type { OptionReader } from "../../config/option-reader.ts";
import { schema } from "../../config/schema.ts";

/** The values of options. A `Config` has this shape, so the same checks serve a file and a running server. */
export type OptionValues = ReturnType<typeof optionValues>;

/** Parses the settings that a running server has reported. The others get their defaults, which pass every check. */
export function optionValues(reader: OptionReader) {
  return {
    clients: reader.section(schema.clients),
    sessions: reader.section(schema.sessions),
    requests: reader.section(schema.requests),
    storage: reader.section(schema.storage),
    tree: reader.section(schema.tree),
    auth: reader.section(schema.auth),
    admin: reader.section(schema.admin),
    tls: { client: reader.section(schema.clientTls), quorum: reader.section(schema.quorumTls) },
    ensemble: { ...reader.section(schema.ensemble), sasl: reader.section(schema.quorumSasl) },
  };
}

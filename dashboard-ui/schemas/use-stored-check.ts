import { schemaPathOf, valuePathOf } from "../../src/actions/schemas/schema-path.ts";
import { call } from "../state/api.ts";
import { usePoll } from "../state/use-poll.ts";

const POLL_MS = 3000;

/**
 * What is wrong with the stored znode at `path`, as a value or as a schema. It is checked again only after one of the
 * two has changed, and the check is loaded only if the schema exists.
 */
export function useStoredCheck(path: string, mzxid: string | undefined): string | undefined {
  const valuePath = valuePathOf(path) ?? path;
  const schemaPath = schemaPathOf(valuePath);
  const { value } = usePoll<{ path: string; state: string; fault?: string | undefined } | undefined>(
    async (known) => {
      if (schemaPath === undefined || mzxid === undefined) return undefined;
      const stats = await call("stats", { paths: [schemaPath, valuePath] });
      if (typeof stats[0] === "string") return undefined;
      const state = stats.map((stat) => (typeof stat === "string" ? stat : stat.mzxid)).join();
      if (known?.path === path && known.state === state) return known;
      return { path, state, fault: await (await import("./stored-check.ts")).storedFault(valuePath) };
    },
    POLL_MS,
    [path, mzxid],
  );
  return value?.path === path ? value.fault : undefined;
}

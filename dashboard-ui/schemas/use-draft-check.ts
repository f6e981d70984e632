import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { SchemaError } from "../../src/actions/schemas/check-writes.ts";
import type { SchemaStore, StoredData } from "../../src/actions/schemas/schema-store.ts";
import { revision } from "../state/use-poll.ts";
import { bytesOfDraft, type Draft } from "../values/draft.ts";
import { PAGE_STORE, schemaErrorOf } from "./page-check.ts";

/** A draft is checked when typing has paused for this long. */
const CHECK_DELAY_MS = 200;

/** The znode that a draft is meant for. */
export interface DraftTarget {
  readonly path: string;
  readonly isNew?: boolean;
}

/** What is wrong with a draft. */
export interface DraftFault {
  readonly text: string;
  readonly message: string;
  /** Where the fault is, if it is in the draft itself. */
  readonly field: readonly string[] | undefined;
}

/** Checks a draft against its schema while it is typed. Saving checks again, with the schema of that moment. */
export function useDraftCheck(draft: Draft, target: DraftTarget | undefined): DraftFault | undefined {
  const [fault, setFault] = useState<DraftFault | undefined>(undefined);
  const store = useMemo(readingOnce, [target?.path, revision.value]);
  const previous = useRef<Promise<unknown>>(Promise.resolve());
  useEffect(() => {
    let isOutdated = false;
    const check = async (): Promise<SchemaError | undefined> =>
      isOutdated || target === undefined
        ? undefined
        : schemaErrorOf([{ ...target, data: bytesOfDraft(draft) }], store);
    const show = (error: SchemaError | undefined): void => {
      if (isOutdated) return;
      const field = error?.location?.path === target?.path ? error?.location?.field : undefined;
      setFault(error && { text: draft.text, message: error.message, field });
    };
    const timer = setTimeout(() => {
      // A slow check must not queue up one for each pause. Other failures are reported when the draft is saved.
      previous.current = previous.current.then(check).then(show, () => show(undefined));
    }, CHECK_DELAY_MS);
    return () => {
      isOutdated = true;
      clearTimeout(timer);
    };
  }, [draft, store]);
  return fault;
}

/** Keeps what it has read, so that typing sends no requests. */
function readingOnce(): SchemaStore {
  const known = new Map<string, readonly StoredData[]>();
  return {
    ...PAGE_STORE,
    async read(paths) {
      const key = paths.join("\0");
      return known.get(key) ?? known.set(key, await PAGE_STORE.read(paths)).get(key)!;
    },
  };
}

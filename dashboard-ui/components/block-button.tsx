import { useSignal } from "@preact/signals";
import { escapeRuleName } from "../../src/protocol/rules.ts";
import { call, failureOf } from "../state/api.ts";
import { reloadAll } from "../state/use-poll.ts";
import { about, isSigningIn, mayWrite } from "../state/visitor.ts";

const BLOCK_MS = 3_600_000;

/** The client of a row of the Traffic page. `identity` is empty, or one or more names separated by commas. */
export interface BlockTarget {
  readonly address: string;
  readonly identity: string;
  readonly session?: string | undefined;
}

/** A session's row blocks that session. A client's row blocks its identity, or without one its address. */
function selectorOf({ address, identity, session }: BlockTarget): string {
  if (session !== undefined) return `session ${session}`;
  const [name = ""] = identity.split(/,(?=(?:digest|sasl|x509):|key(?:,|$))/);
  const isUsable = /^(digest|sasl|x509):./.test(name) && !name.endsWith("...");
  return isUsable ? `identity ${escapeRuleName(name)}` : `address ${address.replace(/%.*/, "")}`;
}

/** Blocks a client on all members for an hour with one click, and takes that back with another. */
export function BlockButton({ target, report }: { target: BlockTarget; report(outcome: Outcome): void }) {
  const ruleId = useSignal<string | null>(null);
  const isBusy = useSignal(false);
  if (about.value === undefined || about.value.isReadOnly) return null;
  const selector = selectorOf(target);
  const change = async (): Promise<Outcome> => {
    if (ruleId.value !== null) {
      const id = ruleId.value;
      // A rule that has expired, or that somebody else has removed, is as good as removed.
      await call("removeRule", { id }).catch(
        (error) => failureOf(error).code === "NONODE" || Promise.reject(error),
      );
      ruleId.value = null;
      return { tone: "good", text: `Rule ${id} has been removed.` };
    }
    const comment = "Blocked from the Traffic page";
    const { id, warnings } = await call("addRule", {
      rule: `${selector} block`,
      expiresInMs: BLOCK_MS,
      comment,
    });
    ruleId.value = id;
    const text = [`Rule ${id} blocks ${selector} for one hour. Administrators are exempt.`, ...warnings].join(
      " ",
    );
    return { tone: warnings.length > 0 ? "warn" : "good", text };
  };
  const click = async (): Promise<void> => {
    isSigningIn.value = !mayWrite.value;
    if (isSigningIn.value || isBusy.value) return;
    isBusy.value = true;
    report(await change().catch((error): Outcome => ({ tone: "bad", text: failureOf(error).message })));
    isBusy.value = false;
    reloadAll();
  };
  const verb = ruleId.value === null ? "Block" : "Unblock";
  return (
    <button
      type="button"
      class="block"
      title={`${verb} ${selector}`}
      aria-label={`${verb} ${selector}`}
      onClick={click}
    >
      {verb}
    </button>
  );
}

/** What a click has done, for a notice on the page. */
export interface Outcome {
  readonly tone: "good" | "warn" | "bad";
  readonly text: string;
}

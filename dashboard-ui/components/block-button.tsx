import { useSignal } from "@preact/signals";
import { selectorOf, type TrafficClient } from "../../src/dashboard/shared/traffic-client.ts";
import type { RuleStatus } from "../../src/protocol/rules.ts";
import { call, failureOf } from "../state/api.ts";
import { addBlock, type BlockRequest, type Outcome, othersIn } from "../state/blocks.ts";
import { reloadAll } from "../state/use-poll.ts";
import { about, isSigningIn, mayWrite } from "../state/visitor.ts";
import { Badge } from "./layout.tsx";

type Block = Pick<RuleStatus, "id" | "rule">;

/**
 * Shows whether a client is blocked, and blocks it on all members for an hour, or takes that back. A rule with another
 * selector may cover further clients, so only the Rules page removes it.
 *
 * @param props.blocks the rules that block the client now
 * @param props.confirm opens the dialog for a block that covers more than its row
 */
export function BlockButton(props: {
  target: TrafficClient;
  blocks: readonly Block[];
  report(outcome: Outcome): void;
  confirm(request: BlockRequest): void;
}) {
  const { target, blocks, report, confirm } = props;
  const isBusy = useSignal(false);
  const selector = selectorOf(target);
  const own = blocks.filter(({ rule }) => rule === `${selector} block`);
  const others = blocks.filter((each) => !own.includes(each));
  const click = async (): Promise<void> => {
    isSigningIn.value = !mayWrite.value;
    if (isSigningIn.value || isBusy.value) return;
    isBusy.value = true;
    await (own.length > 0 ? unblock(own, others) : addBlock(target)).then(report, (error) => {
      const clients = othersIn(error);
      if (clients === undefined) report({ tone: "bad", text: failureOf(error).message });
      else confirm({ target, others: clients });
    });
    isBusy.value = false;
    reloadAll();
  };
  const verb = own.length > 0 ? "Unblock" : "Block";
  const isOffered = about.value?.isReadOnly === false && (own.length > 0 || others.length === 0);
  return (
    <>
      {blocks.length > 0 && (
        <>
          {" "}
          <Badge tone="bad">{`Blocked by rule ${idsOf(blocks)}`}</Badge>
        </>
      )}
      {isOffered && (
        <button
          type="button"
          class="block"
          title={`${verb} ${selector}`}
          aria-label={`${verb} ${selector}`}
          onClick={click}
        >
          {verb}
        </button>
      )}
    </>
  );
}

async function unblock(own: readonly Block[], others: readonly Block[]): Promise<Outcome> {
  // A rule that has expired, or that somebody else has removed, is as good as removed.
  for (const { id } of own)
    await call("removeRule", { id }).catch(
      (error) => failureOf(error).code === "NONODE" || Promise.reject(error),
    );
  const text =
    own.length === 1 ? `Rule ${idsOf(own)} has been removed.` : `Rules ${idsOf(own)} have been removed.`;
  return others.length === 0
    ? { tone: "good", text }
    : {
        tone: "warn",
        text: `${text} The client is still blocked by rule ${idsOf(others)}; see the Rules page.`,
      };
}

function idsOf(blocks: readonly Block[]): string {
  return blocks.map(({ id }) => id).join(" and ");
}

import { useSignal } from "@preact/signals";
import { selectorOf, UNLISTED_CLIENTS } from "../../../src/dashboard/shared/traffic-client.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { addBlock, type BlockRequest, type Outcome, othersIn } from "../../state/blocks.ts";
import { plural } from "../../values/format.ts";

/** Confirms the block of an address or an identity. It asks again if a client has appeared that it did not show. */
export function BlockDialog(props: BlockRequest & { report(outcome: Outcome): void; onClose(): void }) {
  const { target, report, onClose } = props;
  const others = useSignal(props.others);
  const selector = selectorOf(target);
  const isAddress = selector.startsWith("address ");
  const warning = others.value.some((other) => other.startsWith(UNLISTED_CLIENTS))
    ? "Not all servers have reported their clients. It also blocks:"
    : `It also blocks ${plural(others.value.length, "other client")}:`;
  const block = async () => {
    try {
      report(await addBlock(target, others.value));
      return "close" as const;
    } catch (error) {
      const current = othersIn(error);
      if (current === undefined) throw error;
      others.value = [...new Set([...others.value, ...current])].sort();
      throw new Error("Nothing was blocked, because further clients have appeared. Check the list again.");
    }
  };
  return (
    <Dialog
      title={`Block this ${isAddress ? "address" : "identity"}?`}
      action="Block"
      isDangerous
      onSubmit={block}
      onClose={onClose}
    >
      <p>
        For one hour, this blocks every client {isAddress ? "at the" : "with the"} <Text>{selector}</Text>,{" "}
        {isAddress ? "whatever its login" : "at any address"}. Administrators are exempt.
      </p>
      {others.value.length > 0 && (
        <>
          <Notice tone="warn">{warning}</Notice>
          <ul class="blocked" aria-label="Other clients">
            {others.value.map((other) => (
              <li key={other}>
                <Text>{other}</Text>
              </li>
            ))}
          </ul>
        </>
      )}
      <p class="hint">
        {others.value.length === 0 && "It covers no other client in the traffic of the last minute. "}
        Clients that were idle or sent little are blocked too, but may not be listed. To block one session
        only, use Top sessions.
      </p>
    </Dialog>
  );
}

import type { SessionSummary } from "../../../src/monitor/types.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { plural } from "../../values/format.ts";

/** Confirms that a session is to be ended. */
export function EndSessionDialog(props: { session: SessionSummary; onEnded(): void; onClose(): void }) {
  const { session, onEnded, onClose } = props;
  const { id, name, connection, ephemerals } = session;
  const end = () =>
    call("endSession", { id })
      .then(onEnded)
      .then(() => "close" as const);
  return (
    <Dialog title="End this session?" action="End session" isDangerous onSubmit={end} onClose={onClose}>
      <p>
        <Text>{[name, id, connection?.address].filter(Boolean).join(", ")}</Text>
      </p>
      <p>
        The client is disconnected and its session expires. This deletes{" "}
        {ephemerals === null ? "its ephemeral znodes" : plural(ephemerals, "ephemeral znode")} and releases
        its locks. It cannot be undone.
      </p>
      <Notice tone="warn">
        The client's process keeps running, and may act as a lock holder until it notices. Stop it first if
        you can.
      </Notice>
    </Dialog>
  );
}

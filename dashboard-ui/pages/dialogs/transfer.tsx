import { useSignal } from "@preact/signals";
import type { MemberStatus } from "../../../src/monitor/types.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";

/** Confirms that a follower is to become the leader, and shows what happened. */
export function TransferDialog({ member, onClose }: { member: MemberStatus; onClose(): void }) {
  const result = useSignal<{ message: string; isAsRequested: boolean } | undefined>(undefined);
  const transfer = async () => {
    const { message, leader } = await call("transferLeadership", { serverId: member.serverId });
    result.value = { message, isAsRequested: leader === member.serverId };
    return "stay" as const;
  };
  return (
    <Dialog
      title={`Make ${member.name} the leader`}
      action={result.value ? undefined : "Transfer leadership"}
      onSubmit={transfer}
      onClose={onClose}
    >
      {result.value ? (
        <Notice
          tone={result.value.isAsRequested ? "good" : "warn"}
        >{`Done: ${result.value.message}.`}</Notice>
      ) : (
        <p>
          The leader finishes the writes in flight and hands over. Writes pause briefly on every server. If
          Apache servers prevent a hand-over, there is an election, which may choose another server.
        </p>
      )}
    </Dialog>
  );
}

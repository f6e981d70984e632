import type { Client } from "../../client/client.ts";
import { ConnectionError, KeeperError, SessionExpiredError } from "../../client/errors.ts";
import {
  applyEdits,
  isInSync,
  type MemberEdit,
  type MemberRequest,
  type MemberStates,
  planMemberChange,
} from "../../core/members/member-change.ts";
import {
  isServingMember,
  type MemberProbe,
  parseProbe,
  UNREACHABLE,
} from "../../core/members/member-status.ts";
import { type Members, memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import { isOvertaken, readCurrentMembers, submitEdit } from "./ensemble-session.ts";

/** How an operator's tool reaches an ensemble. */
export interface MemberEditorPorts {
  readonly client: Client;
  /** Resolves with a member's response to `srvr`. */
  status(server: ServerSpec, members: Members): Promise<string>;
  /** Waits between two attempts. */
  pause(): Promise<void>;
}

/** The result of a request. Without a rejection, `members` are the members afterwards. */
export type MemberOutcome =
  | { readonly rejection: string }
  | {
      readonly rejection?: undefined;
      readonly summary: string;
      readonly isChange: boolean;
      readonly members: Members;
    };

interface Plan {
  readonly edits: readonly MemberEdit[];
  readonly summary: string;
}

/** How many times a serving member is probed before it counts as lagging. */
const PROBES_MAX = 15;
const ATTEMPTS_MAX = 50;

/** Examines and changes the members of an ensemble for an operator. */
export class MemberEditor {
  readonly #ports: MemberEditorPorts;

  constructor(ports: MemberEditorPorts) {
    this.#ports = ports;
  }

  /** Reads the configuration, and then probes every member. */
  async memberStates(): Promise<MemberStates> {
    const { client, status, pause } = this.#ports;
    const probes = new Map<number, MemberProbe>();
    const memberStates = { ...(await readCurrentMembers(client)), probes };
    const probe = async (server: ServerSpec): Promise<void> => {
      for (let count = 1; ; count++) {
        const found = await status(server, memberStates.membership).then(parseProbe, () => UNREACHABLE);
        probes.set(server.id, found);
        if (!isServingMember(found) || isInSync(memberStates, server.id) || count === PROBES_MAX) return;
        await pause();
      }
    };
    await Promise.all(memberStates.membership.servers.map(probe));
    return memberStates;
  }

  /**
   * Carries out a request if it is safe. A reconfig names the version that it was checked against. If another change
   * comes first or the reply is lost, the request is checked again from the start.
   *
   * @param requestFor the request, which may depend on the current members
   * @throws the client's errors
   */
  async change(
    requestFor: (members: Members) => MemberRequest,
    { isForced = false, isDryRun = false } = {},
  ): Promise<MemberOutcome> {
    let begun: Plan | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        const memberStates = await this.memberStates();
        const { membership } = memberStates;
        const plan =
          restOf(begun, membership) ?? planMemberChange(memberStates, requestFor(membership), isForced);
        if (plan.edits === undefined) return plan;
        const summary = (plan.edits.length === 0 ? (begun ?? plan) : plan).summary;
        const isChange = plan.edits.length > 0 || begun !== undefined;
        if (isDryRun || plan.edits.length === 0)
          return { summary, isChange, members: applyEdits(membership, plan.edits) };
        if (plan.edits.length >= (begun?.edits.length ?? 0)) begun = plan;
        let members = membership;
        for (const edit of plan.edits) members = await submitEdit(this.#ports.client, members, edit);
        return { summary, isChange, members };
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !isTemporary(error)) throw error;
        await this.#ports.pause();
      }
    }
  }
}

/** The second half of a promotion in two steps, if the first half has taken effect. */
function restOf(plan: Plan | undefined, members: Members): Plan | undefined {
  const [leave, enter] = plan?.edits ?? [];
  if (enter === undefined || memberOf(members, leave!.leaving[0]!) !== undefined) return undefined;
  return { edits: [enter], summary: plan!.summary };
}

function isTemporary(error: unknown): boolean {
  if (error instanceof ConnectionError || error instanceof SessionExpiredError) return true;
  return isOvertaken(error) || (error instanceof KeeperError && error.code === "NEWCONFIGNOQUORUM");
}

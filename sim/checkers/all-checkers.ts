import type { Checker } from "../observe/observation.ts";
import { AckEpoch } from "./ack-epoch.ts";
import { Alive } from "./alive.ts";
import { AcknowledgedWrites } from "./clients/acknowledged-writes.ts";
import { ExactlyOnce } from "./clients/exactly-once.ts";
import { Expiry } from "./clients/expiry.ts";
import { LinearizableSync } from "./clients/linearizable-sync.ts";
import { OwnWrites } from "./clients/own-writes.ts";
import { RequestOrder } from "./clients/request-order.ts";
import { SessionOrder } from "./clients/session-order.ts";
import { SessionSafety } from "./clients/session-safety.ts";
import { Sessions } from "./clients/sessions.ts";
import { WatchOrder } from "./clients/watch-order.ts";
import { CommitQuorum } from "./commit-quorum.ts";
import { CommittedOrder } from "./committed-order.ts";
import { ContiguousLog } from "./contiguous-log.ts";
import { Digest } from "./digest.ts";
import { Electable } from "./electable.ts";
import { EpochFilesChecker } from "./epoch-files.ts";
import { LeaderCompleteness } from "./leader-completeness.ts";
import { LinkOrder } from "./link-order.ts";
import { LogAgreement } from "./log-agreement.ts";
import { MembershipChecker } from "./membership.ts";
import { Metrics } from "./metrics.ts";
import { NewLeaderAck } from "./newleader-ack.ts";
import { NoHalt } from "./no-halt.ts";
import { OneLeader } from "./one-leader.ts";
import { ProposalAck } from "./proposal-ack.ts";
import { Repair } from "./repair.ts";
import { SameTrees } from "./same-trees.ts";
import { ServiceChecker } from "./service.ts";
import { Startable } from "./startable.ts";
import { Truncation } from "./truncation.ts";
import { Votes } from "./votes.ts";

/** Creates the checkers for one run. Those that update the history come before those that read it. */
export function allCheckers(): Checker[] {
  return [
    new LogAgreement(),
    new ContiguousLog(),
    new CommittedOrder(),
    new LeaderCompleteness(),
    new CommitQuorum(),
    new OneLeader(),
    new Electable(),
    new EpochFilesChecker(),
    new Repair(),
    new AckEpoch(),
    new NewLeaderAck(),
    new ProposalAck(),
    new LinkOrder(),
    new Votes(),
    new Truncation(),
    new ServiceChecker(),
    new MembershipChecker(),
    new Startable(),
    new Alive(),
    new NoHalt(),
    new Digest(),
    new Sessions(),
    new Expiry(),
    new SessionOrder(),
    new OwnWrites(),
    new ExactlyOnce(),
    new RequestOrder(),
    new SessionSafety(),
    new LinearizableSync(),
    new WatchOrder(),
    new SameTrees(),
    new AcknowledgedWrites(),
    new Metrics(),
  ];
}

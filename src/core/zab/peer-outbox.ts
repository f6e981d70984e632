import type { Zxid } from "../../protocol/zxid.ts";
import type { Ready } from "../ready.ts";
import type { Lineage } from "./lineage/lineage.ts";
import { encodeAck } from "./packets.ts";
import type {
  Dial,
  DurablePacket,
  DurableSend,
  LinkId,
  LinkSend,
  Packet,
  PeerReady,
  StorageJob,
} from "./peer-io.ts";

/** The lists that a turn fills. */
interface Part {
  readonly sendNow: LinkSend[];
  readonly sendAfterPersist: DurableSend[];
  readonly jobs: StorageJob[];
  readonly inspections: PeerReady["inspections"][number][];
  notify: PeerReady["notify"][number][];
  readonly dial: Dial[];
  readonly closeLinks: LinkId[];
}

/** Collects the fields that a PeerReady adds to a Ready. */
export class PeerOutbox {
  #part: Part = emptyPart();
  #epochs: PeerReady["epochs"];
  #memberships: PeerReady["memberships"];
  #listen: PeerReady["listen"];
  #endElectionLinks: { peer: number; reason: string }[] | undefined;
  #forgets = false;
  #usesOracle = false;
  #probesFlush = false;
  /** The last ACK of this turn. It implies all earlier ones. */
  #ack: { readonly link: LinkId; readonly zxid: Zxid } | undefined;

  send(link: LinkId, bytes: Packet): void {
    this.#part.sendNow.push({ kind: "packet", link, bytes });
  }

  /** Sends a snapshot or a part of the log. See {@link LinkSend}. */
  stream(send: Exclude<LinkSend, { readonly kind: "packet" }>): void {
    this.#part.sendNow.push(send);
  }

  /** Acknowledges everything up to `zxid` with one ACK per turn. The leader must understand cumulative ACKs. */
  acknowledgeUpTo(link: LinkId, zxid: Zxid): void {
    if (this.#ack !== undefined && this.#ack.link !== link) this.#putAck();
    this.#ack = { link, zxid };
  }

  #putAck(): void {
    const ack = this.#ack;
    if (ack === undefined) return;
    this.#ack = undefined;
    this.#part.sendAfterPersist.push({ link: ack.link, bytes: encodeAck(ack.zxid) });
  }

  sendDurable(link: LinkId, bytes: DurablePacket): void {
    this.#putAck();
    this.#part.sendAfterPersist.push({ link, bytes });
  }

  storeAccepted(epoch: number): void {
    this.#epochs = { ...this.#epochs, accepted: epoch };
  }

  storeCurrent(epoch: number): void {
    this.#epochs = { ...this.#epochs, current: epoch };
  }

  storeLineage(lineage: Lineage): void {
    this.#epochs = { ...this.#epochs, lineage };
  }

  storeMemberships(memberships: NonNullable<PeerReady["memberships"]>): void {
    this.#memberships = memberships;
  }

  job(job: StorageJob): void {
    this.#part.jobs.push(job);
  }

  inspection(inspection: PeerReady["inspections"][number]): void {
    this.#part.inspections.push(inspection);
  }

  endElectionLink(peer: number, reason: string): void {
    this.#endElectionLinks ??= [];
    this.#endElectionLinks.push({ peer, reason });
  }

  notify(notifications: PeerReady["notify"]): void {
    this.#part.notify.push(...notifications);
  }

  forgetNotifications(): void {
    this.#forgets = true;
    this.#part.notify = [];
  }

  queryOracle(): void {
    this.#usesOracle = true;
  }

  probeFlush(): void {
    this.#probesFlush = true;
  }

  dial(dial: Dial): void {
    this.#part.dial.push(dial);
  }

  close(link: LinkId): void {
    this.#part.closeLinks.push(link);
  }

  listen(listen: NonNullable<PeerReady["listen"]>): void {
    this.#listen = listen;
  }

  /** Whether an epoch is to be stored by the Ready that is being collected. */
  get storesEpochs(): boolean {
    return this.#epochs !== undefined || this.#memberships !== undefined;
  }

  /**
   * Copies field by field, because this runs every turn and an object spread costs more than the rest of an idle turn.
   */
  take(ready: Ready): PeerReady {
    this.#putAck();
    const { sendNow, sendAfterPersist, jobs, inspections, notify, dial, closeLinks } = this.#part;
    const taken: PeerReady = {
      append: ready.append,
      mustSync: ready.mustSync,
      output: ready.output,
      pauseReading: ready.pauseReading,
      resumeReading: ready.resumeReading,
      reportTaken: ready.reportTaken,
      wantsTurn: ready.wantsTurn,
      events: ready.events,
      sendNow,
      sendAfterPersist,
      epochs: this.#epochs,
      memberships: this.#memberships,
      jobs,
      inspections,
      notify,
      forgetsNotifications: this.#forgets,
      endElectionLinks: this.#endElectionLinks,
      usesOracle: this.#usesOracle,
      probesFlush: this.#probesFlush,
      dial,
      closeLinks,
      listen: this.#listen,
    };
    this.#part = emptyPart();
    this.#epochs = undefined;
    this.#memberships = undefined;
    this.#listen = undefined;
    this.#endElectionLinks = undefined;
    this.#forgets = false;
    this.#usesOracle = false;
    this.#probesFlush = false;
    return taken;
  }
}

function emptyPart(): Part {
  return {
    sendNow: [],
    sendAfterPersist: [],
    jobs: [],
    inspections: [],
    notify: [],
    dial: [],
    closeLinks: [],
  };
}

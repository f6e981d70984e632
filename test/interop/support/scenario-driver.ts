import { Packer, Unpacker } from "../../support/wire/jute.ts";
import { frame, handshakeFrame, RawConnection } from "../../support/wire/raw-connection.ts";
import {
  auth,
  closeSession,
  create,
  getChildren,
  ping,
  remove,
  setAcl,
  type WireRequest,
} from "../../support/wire/requests.ts";

interface Reply {
  readonly zxid: bigint;
  readonly err: number;
  readonly body: Unpacker;
}

/** A super user whose exchanges are not recorded. It sets up a scenario and cleans up afterwards. */
export class ScenarioDriver {
  readonly #connection: RawConnection;

  private constructor(connection: RawConnection) {
    this.#connection = connection;
  }

  static async enter(port: number): Promise<ScenarioDriver> {
    const connection = await RawConnection.open(port);
    connection.send(handshakeFrame({}));
    const answer = await connection.next();
    if (typeof answer === "string") throw new Error(`handshake of the scenario driver: ${answer}`);
    const driver = new ScenarioDriver(connection);
    await driver.sendRequest(auth("digest", "super:secret"));
    return driver;
  }

  async sendRequest(request: WireRequest): Promise<Reply> {
    this.#connection.send(frame(new Packer().int(1).int(request.op).raw(request.body).done()));
    const answer = await this.#connection.next();
    if (typeof answer === "string") throw new Error(`${request.label}: ${answer}`);
    const body = new Unpacker(answer);
    body.int();
    return { zxid: body.long(), err: body.int(), body };
  }

  async lastZxid(): Promise<bigint> {
    return (await this.sendRequest(ping)).zxid;
  }

  /** Deletes a znode with everything below it, whatever its ACL; a missing one is fine. */
  async removeTree(path: string): Promise<void> {
    const listing = await this.sendRequest(getChildren(path));
    if (listing.err !== 0) return;
    for (const name of listing.body.vector(() => listing.body.string()) ?? []) {
      await this.removeTree(`${path}/${name}`);
    }
    await this.sendRequest(remove(path));
  }

  /** Resets `/t` to an empty znode with an open ACL and no quota. */
  async clear(): Promise<void> {
    await this.removeTree("/t");
    await this.removeTree("/zookeeper/quota/t");
    await this.sendRequest(setAcl("/"));
  }

  async prepare(): Promise<void> {
    await this.clear();
    const { err } = await this.sendRequest(create("/t", { data: "" }));
    if (err !== 0) throw new Error(`create /t: error ${err}`);
  }

  async leave(): Promise<void> {
    await this.sendRequest(closeSession);
    this.#connection.destroy();
  }
}

import { checkNoSurplus, type OptionsOf, oneOf, options, string } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { startDeadline, type WaitOptions } from "../shared/deadline.ts";
import { OPEN } from "../shared/lifecycle.ts";
import { clientName } from "../shared/process-name.ts";
import { REPORTS } from "../shared/report.ts";
import { childrenIfExists, mapCalls, readIfExists } from "../shared/znode-calls.ts";
import { hexGuid, textOf } from "../shared/znode-path.ts";
import { PersistentNode } from "./persistent-node.ts";

export const PARTY = options({
  /** The name under which this member is listed. Default: the client's name. */
  identifier: string.defaultText("the client's name"),
  /**
   * Where the identifier is stored. "party" stores it in the znode's data. "shallow" stores it in the znode's name, so
   * listing the members takes only one request. Default: "party".
   */
  kind: oneOf("party", "shallow").default("party"),
  ...REPORTS.fields,
});
/** Options for {@link Party}. */
export interface PartyOptions extends OptionsOf<typeof PARTY> {}

const MARK = "__party__";
const GUID_LENGTH = 32;

/**
 * Tracks a pool of processes. Each one is a member for as long as it is alive. Identifiers need not be unique.
 *
 * Layout: ephemeral znodes `<path>/<32 hex>__party__` with the identifier as data (kazoo's Party), or
 * `<path>/<32 hex>-<identifier>` (kazoo's ShallowParty).
 */
export class Party implements AsyncDisposable {
  /** The party's znode. */
  readonly path: string;
  /** The name under which this member is listed. */
  readonly identifier: string;
  readonly #client: Client;
  readonly #isShallow: boolean;
  readonly #node: PersistentNode;

  constructor(client: Client, path: string, options: PartyOptions = {}) {
    checkNoSurplus("Party", arguments, 3);
    checkClientAndPath("Party", client, path);
    const { identifier: given, kind, onError, onWarning } = PARTY.read(options, "Party");
    // A client's name may have characters that a znode's name cannot.
    const identifier =
      given ?? (kind === "shallow" ? clientName(client).replace(/[^ -.0-~]/g, "_") : clientName(client));
    if (kind === "shallow" && given) znodeName.check(identifier, "Party", "identifier");
    this.path = path;
    this.identifier = identifier;
    this.#isShallow = kind === "shallow";
    this.#client = client;
    const name = this.#isShallow ? `${hexGuid()}-${this.identifier}` : hexGuid() + MARK;
    this.#node = new PersistentNode(client, childOf(path, name), {
      data: this.identifier,
      onError,
      onWarning,
    });
  }

  /** Joins the party and resolves once this member is listed. It rejoins automatically after a session expiry. */
  async join(options: WaitOptions = {}): Promise<this> {
    checkNoSurplus("Party.join", arguments, 1);
    await this.#node[OPEN](startDeadline(`joining ${this.path}`, options, "Party.join"));
    return this;
  }

  /** Leaves the party. This instance cannot join again. */
  leave(): Promise<void> {
    return this.#node.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  /** Resolves with the identifiers of all members, in no particular order. */
  async members(options: WaitOptions = {}): Promise<string[]> {
    checkNoSurplus("Party.members", arguments, 1);
    const deadline = startDeadline(`the party ${this.path}`, options, "Party.members");
    const names = (await childrenIfExists(this.#client, this.path, deadline)) ?? [];
    if (this.#isShallow) return names.map((name) => name.slice(GUID_LENGTH + 1));
    const found = await mapCalls(
      names.filter((name) => name.includes(MARK)),
      (name) => readIfExists(this.#client, childOf(this.path, name), deadline),
    );
    return found.filter((member) => member !== undefined).map(({ data }) => textOf(data));
  }
}

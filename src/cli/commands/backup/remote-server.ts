import {
  type AdminIdentity,
  fetchCommand,
  isPrivate,
  type StreamedResponse,
  streamCommand,
} from "../../../admin/http/admin-client.ts";
import type { MemberLocation } from "../../../admin/insights.ts";
import { BackupRejectedError } from "../../../backup/backup-rejected-error.ts";
import type { Checkpoint } from "../../../backup/checkpoint.ts";
import { ByteStream, type Chunks } from "../../../backup/format/byte-stream.ts";
import { decodeTxns, type Txns } from "../../../backup/format/txn-stream.ts";
import type { Source } from "../../../backup/source.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { VersionDirectories } from "../../../storage/directory/data-directory.ts";
import { commandUrl } from "../../frame/admin-access.ts";
import { WITHOUT_LOGIN } from "../../frame/wording.ts";

const JSON_BYTES_MAX = 1024 * 1024;
const CHECK_TIMEOUT_MS = 30_000;
const NAME_THE_SERVER =
  "Name a client port with --server, an AdminServer with --admin, or a directory with --data-dir";
const CHECK_TLS = "Check --ca, --cert and --key, and that the server's certificate names this host";
const OUTCOME_UNKNOWN = "The restore may still have taken effect: check that with --dry-run";

/** The fields that we read in the responses of admin commands. */
interface AdminResponse {
  readonly error?: string | null;
  readonly is_leader?: boolean;
  readonly leader_id?: number;
  readonly data_dir?: unknown;
  readonly data_log_dir?: unknown;
  readonly members?: readonly MemberLocation[];
  readonly warnings?: readonly string[];
}

function isTlsFailure(code = ""): boolean {
  return /CERT|SSL|TLS|SIGNATURE/.test(code);
}

/** A running server, reached through its AdminServer. All methods throw BackupRejectedError. */
export class RemoteServer implements Source {
  readonly name: string;
  /** Its `admin.restore.maxBytes`, once data has been read from it. */
  restoreBytesMax: number | undefined;
  /** Whether its restore brings a removed rule back with its subtree, once data has been read from it. */
  returnsRules = false;
  readonly #url: URL;
  readonly #identity: AdminIdentity;

  /** @param url the URL below which the commands are */
  constructor(url: URL, identity: AdminIdentity) {
    this.name = url.origin;
    this.#url = url;
    this.#identity = identity;
  }

  async checkpoint(): Promise<Checkpoint> {
    const { checkpoint, response } = await this.#read("part=checkpoint");
    await this.#json(response);
    return checkpoint;
  }

  async snapshot(): Promise<{ checkpoint: Checkpoint; chunks: Chunks }> {
    const { checkpoint, response } = await this.#read("part=snapshot");
    return { checkpoint, chunks: this.#body(response) };
  }

  async *txns(after: Zxid, through: Zxid): Txns {
    const { response } = await this.#read(`part=txns&after=${after}&through=${through}`);
    yield* decodeTxns(this.#body(response), `The answer of ${this.name}`);
  }

  /** Where the server keeps its files on its own machine, or undefined if it does not say. */
  async directories(): Promise<VersionDirectories | undefined> {
    const { data_dir: snapDir, data_log_dir: logDir } = await this.#call("configuration")
      .then((response) => this.#json(response))
      .catch((): AdminResponse => ({}));
    return typeof snapDir === "string" && typeof logDir === "string" ? { snapDir, logDir } : undefined;
  }

  /** The server that accepts a restore: this one, or its leader. It has admitted us. */
  async leader(): Promise<RemoteServer> {
    const { is_leader: isLeader, leader_id: leaderId } = await this.#json(await this.#call("leader"));
    if (isLeader !== false) return this.checkpoint().then(() => this);
    const { members = [] } = await this.#json(await this.#call("members"));
    const own = members.find((member) => member.is_self && !member.is_observer);
    const transfer = own && `run \`menagerie leader transfer ${own.server_id}\` first, or `;
    const advice = `${transfer ?? ""}add the AdminServer of server ${leaderId} to --admin`;
    const url = members.find((member) => member.server_id === leaderId)?.admin_url;
    // The password must not travel over plain HTTP if the operator chose HTTPS.
    if (!url?.startsWith(this.#url.protocol)) throw this.#rejected(`is not the leader: ${advice}`);
    const leader = new RemoteServer(new URL(url), this.#identity);
    // The operator may have reached this server through a tunnel, and any server can give the public answers below.
    if (this.#identity.authorization?.startsWith("Basic ") && !isPrivate(leader.#url))
      throw this.#rejected(
        `is not the leader, and your password does not follow its referral to ${leader.name} without TLS: ${advice}`,
      );
    // Behind a tunnel, the leader's address can lead to any server, which must not get the password.
    const isExpected = await leader.#leads(leaderId, members).catch((error: Error) => {
      const cause = error.cause as NodeJS.ErrnoException | undefined;
      if (isTlsFailure(cause?.code))
        throw leader.#rejected(`did not respond (${cause!.message.trim()}). ${CHECK_TLS}`);
      throw this.#rejected(`is not the leader, and ${leader.name} cannot be reached from here: ${advice}`);
    });
    if (!isExpected)
      throw this.#rejected(
        `is not the leader, and from here ${leader.name} does not lead to its leader: ${advice}`,
      );
    const { oldest } = await leader.checkpoint();
    // Another ensemble can have the same hosts, and a restore would replace its data.
    const here = await this.checkpoint().catch(() => undefined);
    if (here !== undefined && here.damage === undefined && here.oldest?.ctime !== oldest?.ctime)
      throw this.#rejected(
        `is not the leader, and from here ${leader.name} leads to a server with other data: ${advice}`,
      );
    return leader;
  }

  /** Replaces all data by a snapshot, and returns the zxid of that change in hex. */
  async restore(snapshot: Chunks): Promise<{ zxid: string; warnings: readonly string[] }> {
    // The caller has already ended the sessions that the user does not want to keep, and checked whose data this is.
    const response = await this.#call("restore?keep_sessions=true&allow_unrelated=true", snapshot);
    const { error, warnings = [] } = await this.#json(response);
    if (response.statusCode !== 200 || error) throw this.#rejected(`did not confirm the restore: ${error}`);
    return { zxid: String(response.headers.restore_zxid), warnings };
  }

  /** Asks without credentials whether this server is the given leader of an ensemble with these members. */
  async #leads(leaderId: number | undefined, members: readonly MemberLocation[]): Promise<boolean> {
    const { authorization: _, saslAuthorization: __, ...identity } = this.#identity;
    const ask = async (command: string): Promise<AdminResponse> => {
      const { text } = await fetchCommand(commandUrl(this.#url, command), {
        identity,
        timeoutMs: CHECK_TIMEOUT_MS,
      });
      try {
        return { ...JSON.parse(text) };
      } catch {
        return {};
      }
    };
    const role = await ask("leader");
    if (role.is_leader !== true || role.leader_id !== leaderId) return false;
    const { members: own } = await ask("members");
    if (!Array.isArray(own) || own.length !== members.length) return false;
    // A member may list itself under a wildcard address.
    const isListed = ({ server_id: id, host, is_self: isSelf }: MemberLocation): boolean =>
      own.some((each) => each?.server_id === id && (isSelf || each.is_self || each.host === host));
    return members.every(isListed);
  }

  async #read(query: string): Promise<{ checkpoint: Checkpoint; response: StreamedResponse }> {
    const response = await this.#call(`backup?${query}`);
    const { statusCode, headers } = response;
    this.restoreBytesMax = Number(headers["restore-max-bytes"]) || undefined;
    this.returnsRules = headers["restore-returns-rules"] === "true";
    const checkpoint = headers["backup-checkpoint"];
    if (statusCode === 200 && typeof checkpoint === "string")
      return { checkpoint: JSON.parse(checkpoint), response };
    const { error } = await this.#json(response);
    if (error?.startsWith("Unknown command")) {
      throw this.#rejected("runs Apache ZooKeeper: use --data-dir on its machine");
    }
    const advice = statusCode === 401 || statusCode === 403 ? `. ${this.#nextStep()}` : "";
    throw this.#rejected(`answered with status ${statusCode}: ${error}${advice}`);
  }

  #nextStep(): string {
    const step = this.#identity.authorization?.startsWith("Basic ")
      ? "The user that you gave is not an administrator, or the password is wrong"
      : "Pass the administrator's USER:PASSWORD with --auth-file FILE, MENAGERIE_AUTH or --auth";
    return `${step}. \`menagerie acl get /\` shows who is one. ${WITHOUT_LOGIN}`;
  }

  async #call(command: string, body?: Chunks): Promise<StreamedResponse> {
    try {
      return await streamCommand(commandUrl(this.#url, command), this.#identity, body);
    } catch (error) {
      const { message, code } = error as NodeJS.ErrnoException;
      const advice = isTlsFailure(code) ? CHECK_TLS : NAME_THE_SERVER;
      throw this.#rejected(`did not respond (${message.trim() || code}). ${body ? OUTCOME_UNKNOWN : advice}`);
    }
  }

  async #json(response: StreamedResponse): Promise<AdminResponse> {
    const bytes = await new ByteStream(this.#body(response)).take(JSON_BYTES_MAX);
    response.destroy();
    try {
      return { ...JSON.parse(bytes.toString()) };
    } catch {
      throw this.#rejected(`answered with status ${response.statusCode} and no JSON. ${NAME_THE_SERVER}`);
    }
  }

  async *#body(response: StreamedResponse): Chunks {
    try {
      yield* response;
    } catch (error) {
      throw this.#rejected(
        `ended its response early (${(error as Error).message}): check its log, and try again`,
      );
    }
  }

  #rejected(problem: string): BackupRejectedError {
    return new BackupRejectedError("unreachable", `${this.name} ${problem}`);
  }
}

import type { Rng } from "../../src/base/ports.ts";
import { writeBulkMulti } from "../../src/protocol/bulk-multi.ts";
import { writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import {
  FilteredListRequest,
  StatPattern,
  SubtreeRequest,
} from "../../src/protocol/operations/bulk/reads.ts";
import type { ACL } from "../../src/protocol/records/data.ts";
import {
  CreateRequest,
  DeleteRequest,
  GetDataRequest,
  SetACLRequest,
  SetDataRequest,
} from "../../src/protocol/records/proto.ts";
import type { VirtualClient } from "../virtual/virtual-client.ts";

const OPEN: readonly ACL[] = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];
const READABLE: readonly ACL[] = [{ perms: 17, id: { scheme: "world", id: "anyone" } }];

/** A pattern for checkStat that compares only the number of children. */
const CHILDLESS = { ...StatPattern.decode(new Uint8Array(StatPattern.bytesMin).fill(0xff)), numChildren: 0 };

type SendKind = (client: VirtualClient, rng: Rng, path: string, data: Uint8Array) => void;

/** The kinds of request. A kind that is listed twice is sent twice as often. */
const KINDS: readonly SendKind[] = [
  sendCreate,
  sendCreate,
  sendCreate,
  (client, _rng, path, data) =>
    client.request(OpCode.create, CreateRequest, { path: `${path}/s-`, data, acl: OPEN, flags: 2 }),
  (client, _rng, path) =>
    client.request(OpCode.create2, CreateRequest, { path: `${path}-e`, data: null, acl: OPEN, flags: 1 }),
  (client, _rng, path, data) =>
    client.request(OpCode.createContainer, CreateRequest, { path, data, acl: OPEN, flags: 4 }),
  sendSetData,
  sendSetData,
  (client, _rng, path) => client.request(OpCode.delete, DeleteRequest, { path, version: -1 }),
  (client, rng, path) =>
    client.request(OpCode.setACL, SetACLRequest, {
      path,
      acl: rng.below(2) === 0 ? READABLE : OPEN,
      version: -1,
    }),
  (client, _rng, path, data) =>
    client.requestWith(OpCode.multi, (writer) =>
      writeMultiRequest(writer, [
        { type: OpCode.create, path: `${path}-m`, data, acl: OPEN, flags: 0 },
        { type: OpCode.setData, path: "/a", data, version: -1 },
        { type: OpCode.delete, path: `${path}-m`, version: -1 },
      ]),
    ),
  (client, _rng, path) => client.request(OpCode.getData, GetDataRequest, { path, watch: false }),
  (client, _rng, path) => client.request(OpCode.removeRecursive, SubtreeRequest, { path, limit: 4 }),
  (client, _rng, path, data) =>
    client.requestWith(OpCode.multi, (writer) =>
      writeBulkMulti(writer, [
        { type: OpCode.createIfNotExists, path, data, acl: OPEN, flags: 0 },
        { type: OpCode.createIfNotExists, path: `${path}/a`, data, acl: OPEN, flags: 0 },
        { type: OpCode.removeRecursive, path: "/b", limit: 100 },
        { type: OpCode.tryRemove, path: "/c/a", version: -1 },
        { type: OpCode.checkNotExists, path: "/c", version: 1 },
      ]),
    ),
  (client, rng, path) =>
    client.request(OpCode.filteredList, FilteredListRequest, { path, watch: false, filter: rng.below(3) }),
  (client, _rng, path, data) =>
    client.requestWith(OpCode.multi, (writer) =>
      writeBulkMulti(writer, [
        { type: OpCode.checkStat, path, version: -1, stat: CHILDLESS },
        { type: OpCode.setData, path, data, version: -1 },
      ]),
    ),
  (client, rng, path) => {
    // Reading this path switches the connection to Keeper's form of multiRead.
    client.request(OpCode.getData, GetDataRequest, { path: "/keeper/api_version", watch: false });
    client.requestWith(OpCode.multiRead, (writer) =>
      writeBulkMulti(writer, [
        { type: OpCode.exists, path, watch: true },
        { type: OpCode.getData, path: "/a", watch: true },
        { type: OpCode.filteredList, path, watch: true, filter: rng.below(3) },
      ]),
    );
  },
];

function sendCreate(client: VirtualClient, _rng: Rng, path: string, data: Uint8Array): void {
  client.request(OpCode.create, CreateRequest, { path, data, acl: OPEN, flags: 0 });
}

function sendSetData(client: VirtualClient, rng: Rng, path: string, data: Uint8Array): void {
  client.request(OpCode.setData, SetDataRequest, { path, data, version: rng.below(4) === 0 ? 1 : -1 });
}

/** Sends a random request of any transaction type. It uses only a few paths, so that requests conflict. */
export function sendRandomRequest(client: VirtualClient, rng: Rng): void {
  KINDS[rng.below(KINDS.length)]!(client, rng, randomPath(rng), rng.bytes(rng.below(40)));
}

function randomPath(rng: Rng): string {
  const name = (): string => "abc"[rng.below(3)]!;
  return rng.below(2) === 0 ? `/${name()}` : `/${name()}/${name()}`;
}

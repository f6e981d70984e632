import { expect } from "vitest";
import { digestId } from "../../../src/core/auth/digest-scheme.ts";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { AuthPacket } from "../../../src/protocol/records/proto.ts";
import {
  RULES_PATH,
  RULES_REPORT_PATH,
  type RulesReport,
  type StoredRule,
} from "../../../src/protocol/rules.ts";
import { bytes, text, zk } from "./core-client.ts";
import type { HarnessClient } from "./core-harness.ts";

/** A user as a restriction names it. */
export const named = (user: string): string => `digest:${digestId(`${user}:s3cr3t`, "sha1")}`;

export const ADMIN_ACL = [{ perms: 31, id: { scheme: "digest", id: named("root").slice("digest:".length) } }];

export function logIn(client: HarnessClient, user: string, password = "s3cr3t"): HarnessClient {
  const packet = { type: 0, scheme: "digest", auth: bytes(`${user}:${password}`) };
  expect(client.callRecord(OpCode.auth, AuthPacket, packet, Xid.auth).err).toBe(ErrorCode.OK);
  return client;
}

/** Does what `init-admin root` does, and creates the parent of the rules. */
export function becomeAdministrator(client: HarnessClient): HarnessClient {
  logIn(client, "root");
  expect(zk.setAcl(client, "/", [...ADMIN_ACL, { perms: 15, id: { scheme: "world", id: "anyone" } }])).toBe(
    ErrorCode.OK,
  );
  zk.created(client, RULES_PATH, { acl: ADMIN_ACL });
  return client;
}

export function ruleData(rule: string, more: Partial<StoredRule> = {}): Uint8Array {
  return bytes(JSON.stringify({ rule, by: "digest:root", ...more }));
}

/** Stores a rule, and returns the path of its znode. */
export function storeRule(admin: HarnessClient, rule: string, more: Partial<StoredRule> = {}): string {
  return zk.created(admin, `${RULES_PATH}/rule-`, { data: ruleData(rule, more), acl: ADMIN_ACL, flags: 2 })!;
}

export function reportOf<T = RulesReport>(admin: HarnessClient, path = RULES_REPORT_PATH): T {
  return JSON.parse(text(zk.data(admin, path).data)!);
}

import { acl, auth, create, getAcl, multi, setAcl, sync, type WireAcl } from "../../support/wire/requests.ts";
import { type Scenario, scenario } from "../support/scenario.ts";

const SCHEMES = ["auth", "world", "digest", "ip", "x509", "sasl", "ensemble", "super", "nope", ""];

/** ACLs without ids, which is how kazoo writes `auth`. */
const LISTS: readonly (readonly [string, readonly WireAcl[]])[] = [
  ...SCHEMES.map((scheme): readonly [string, readonly WireAcl[]] => [
    `${scheme}:null`,
    [acl(31, scheme, null)],
  ]),
  ["null:null", [acl(31, null, null)]],
  ["auth:null behind another", [acl(1, "world", "anyone"), acl(31, "auth", null)]],
  ["auth:null with other permissions", [acl(1, "auth", null), acl(2, "auth", null)]],
  ["auth:null in front of an unknown scheme", [acl(31, "auth", null), acl(1, "nope", null)]],
];

/** Fields that may be null on the wire and that no other scenario leaves out. */
export const NULLS: readonly Scenario[] = [
  ...[false, true].map((isKnown) =>
    scenario(`ids that are null in ACLs, ${isKnown ? "with" : "without"} an identity`, async (t) => {
      const a = await t.connect("a");
      if (isKnown) await a.call(auth("digest", "ann:pw"));
      await a.call(create("/t/set"));
      for (const [index, [label, list]] of LISTS.entries()) {
        await a.call(create(`/t/n${index}`, { acl: list }), { as: `create with ${label}` });
        await a.call(getAcl(`/t/n${index}`));
        await a.call(setAcl("/t/set", list), { as: `setACL ${label}` });
        await a.call(getAcl("/t/set"));
      }
      await a.call(multi(create("/t/m", { acl: [acl(31, "auth", null)] })));
      await a.call(multi(create("/t/o", { acl: [acl(31, "nope", null)] })));
    }),
  ),
  scenario("auth without a scheme", async (t) => {
    const a = await t.connect("a");
    await a.call(auth(null, "x"), { xid: -4 });
    await a.untilClosed();
  }),
  scenario("sync of no path", async (t) => {
    const a = await t.connect("a");
    await a.call(sync(null));
    await a.settle();
  }),
];

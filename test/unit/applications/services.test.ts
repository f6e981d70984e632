import { expect, test } from "vitest";
import { many, storedApplications } from "../../support/stored-applications.ts";

const { world, store, search, detail } = storedApplications();
const INSTANCE = { name: "web", id: "1", address: "host", port: 80, serviceType: "DYNAMIC" };

test.each([
  [{ sslPort: 443 }, "host:80"],
  [{ port: null, sslPort: 443 }, "host:443"],
  [{ port: null }, "host"],
  [{ port: 0, address: "" }, "1:0"],
])("an instance with %j has the address %s", async (fields, address) => {
  expect((await detail(await store({ a: { ...INSTANCE, ...fields } }))).instances).toMatchObject([
    { address },
  ]);
});

test.each([
  ["dubbo://host:1/a.B?x=/y", "host:1"],
  ["tri://host:2?x=1", "host:2"],
  ["my-rpc://fd00::1:3", "fd00::1:3"],
])("the Dubbo provider %s has the address %s", async (url, address) => {
  expect(await detail(await store({ [`providers/${encodeURIComponent(url)}`]: "" }))).toMatchObject({
    application: { instances: 1, problems: [] },
    instances: [{ address, isEnabled: true }],
  });
});

test("a Dubbo service without providers is known by its parent or its other categories", async () => {
  const root = await store({
    "dubbo/a/providers": "",
    "b/providers": "",
    "b/routers": "",
    "c/providers": "",
    "d/providers": "",
    "d/other": "",
    "dubbo/e/providers/text": "",
  });
  expect((await search(root)).found).toEqual(["service /b", "service /dubbo/a"]);
});

test.each([
  [{ enabled: false }, 1],
  [{}, 0],
  [{ payload: "x".repeat(70_000) }, 0],
])("all instances count as disabled only if each is known to be (%#)", async (fields, count) => {
  const root = await store({ a: { ...INSTANCE, enabled: false }, b: { ...INSTANCE, ...fields } });
  expect((await detail(root)).application.warnings).toHaveLength(count);
});

test("an empty service is found pages behind its sibling, and is complete despite a denial elsewhere", async () => {
  const root = await store({ "a/1": INSTANCE, ...many(450, (n) => `n${n}`), "z/1": "" });
  await world.zk.delete(`${root}/z/1`);
  await world.protect(`${root}/n0`, "c");
  expect((await search(root)).applications[1]).toMatchObject({
    path: `${root}/z`,
    isComplete: true,
    problems: [{ code: "no-instances" }],
  });
});

test("an empty ephemeral is no service, even in a declared registry", async () => {
  const root = await store({ a: "" });
  await world.zk.create(`${root}/b`, { mode: "ephemeral" });
  expect((await search(root, { registries: [root] })).found).toEqual(["service /a"]);
});

const mapped = (mapping: string) =>
  store({
    "dubbo/a.B/providers": "",
    "dubbo/mapping/a.B": mapping,
    "services/web/1": INSTANCE,
    "services/empty": "",
  });

test.each(["web", "gone, web,web", "..,,\u0000,web"])(
  "a Dubbo interface that is mapped to %j has that application's instances",
  async (mapping) => {
    expect(await detail(`${await mapped(mapping)}/dubbo/a.B`)).toMatchObject({
      application: { instances: 1, problems: [] },
      instances: [{ address: "host:80" }],
    });
  },
);

test.each(["gone", "empty", ""])(
  "a Dubbo interface that is mapped to %j has no instances",
  async (mapping) => {
    expect((await detail(`${await mapped(mapping)}/dubbo/a.B`)).application.problems).toMatchObject([
      { code: "no-instances" },
    ]);
  },
);

test("a Dubbo interface whose mapping may not be read is unknown", async () => {
  const root = await mapped("web");
  await world.protect(`${root}/dubbo/mapping/a.B`, "c");
  expect((await detail(`${root}/dubbo/a.B`)).application).toMatchObject({ isComplete: false, problems: [] });
});

test.each([
  ["a.B%24C", 1],
  ["%00%", 0],
])("the Dubbo interface %s is decoded to find its mapping", async (name, instances) => {
  const root = await store({
    [`dubbo/${name}/providers`]: "",
    "dubbo/mapping/a.B$C": "web",
    "services/web/1": INSTANCE,
  });
  expect((await detail(`${root}/dubbo/${name}`)).application).toMatchObject({ instances });
});

test.each([
  ["prod", "prod", 1],
  ["dubbo", "dubbo", 1],
  // Dubbo 3.0 ignores the group when it registers an application.
  ["prod", "services", 1],
])(
  "a Dubbo interface in the group %s with an application in /%s has %i instances",
  async (group, base, instances) => {
    const root = await store({
      [`${group}/a.B/providers`]: "",
      [`${group}/a.B/consumers`]: "",
      [`${group}/mapping/a.B`]: "web",
      [`${base}/web/1`]: INSTANCE,
    });
    expect((await detail(`${root}/${group}/a.B`)).application).toMatchObject({ instances });
  },
);

test("an application of the default group does not count for a Dubbo interface in another group", async () => {
  const root = await store({
    "prod/a.B/providers": "",
    "prod/a.B/consumers": "",
    "prod/mapping/a.B": "web",
    "dubbo/mapping/a.B": "web",
    "services/web/1": INSTANCE,
  });
  expect((await detail(`${root}/prod/a.B`)).application).toMatchObject({ instances: 0 });
});

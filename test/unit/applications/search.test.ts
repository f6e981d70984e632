import { describe, expect, test } from "vitest";
import { entry, many, SERVER_KINDS, storedApplications } from "../../support/stored-applications.ts";

const INSTANCE = { name: "web", id: "1", address: "host", port: 80, serviceType: "DYNAMIC" };
const SEVERAL_PAGES = 450;

describe.each(SERVER_KINDS)("a search on a server %s", (kind) => {
  const { world, store, search, detail } = storedApplications(kind);

  test("finds an application once if its parts are on several pages, and those on later pages", async () => {
    const root = await store({
      [`q/entries/${entry(0)}`]: "",
      ...many(SEVERAL_PAGES, (n) => `q/other${n}`),
      [`q/taken/${entry(0)}`]: "",
      "q/z/last-run": "",
    });
    const { found, applications } = await search(root);
    expect(found).toEqual(["queue /q", "job /q/z"]);
    expect(applications[0]).toMatchObject({ taken: 1, waiting: 0 });
  });

  test("reads each instance of a service once, on all pages and beside invalid ones", async () => {
    const root = await store({
      a: "x".repeat(50),
      ...many(SEVERAL_PAGES, (n) => `i${n}`, INSTANCE),
      z: { ...INSTANCE, enabled: false },
    });
    expect((await detail(root)).application).toMatchObject({
      instances: SEVERAL_PAGES + 1,
      disabled: 1,
      warnings: [],
    });
  });

  test("counts an instance that is too large to read, and notes one that is denied", async () => {
    const root = await store({ a: INSTANCE, b: { ...INSTANCE, payload: "x".repeat(70_000) }, c: INSTANCE });
    await world.protect(`${root}/c`, "c");
    expect((await detail(root)).application).toMatchObject({ instances: 2, isComplete: false });
  });

  test("finds each empty service once, by its past and any of its siblings", async () => {
    const root = await store({
      "a/other": "",
      "b/1": "",
      "c/1": INSTANCE,
      "d/1": INSTANCE,
      "e/1": "",
      unused: "",
    });
    for (const name of "be") await world.zk.delete(`${root}/${name}/1`);
    expect((await search(root)).found).toEqual([..."bcde"].map((name) => `service /${name}`));
    await world.protect(`${root}/unused`, "c");
    expect(await search(`${root}/b`)).toMatchObject({ found: ["service "], coverage: { isComplete: true } });
  });

  test("takes the empty children of each declared registry for services", async () => {
    const root = await store({ "a/1": "", "b/1": "", "b/data": "x", "b/deep/1": "", "c/1": "" });
    const { found } = await search(root, { registries: [`${root}/a`, `${root}/b`] });
    expect(found).toEqual(["service /a/1", "service /b/1"]);
  });

  test("descends beside the items of a plain queue, as far as its levels allow", async () => {
    const root = await store({ "q/qn-0000000000": "", "q/job/last-run": "" });
    expect((await search(root, { levels: 1 })).found).toEqual(["queue /q"]);
    expect((await search(root, { levels: 2 })).found).toEqual(["queue /q", "job /q/job"]);
  });

  test("names every branch that its limit has cut short", async () => {
    const root = await store({ "a/1": "", ...many(9, (n) => `b/${n}`) });
    const { coverage } = await search(root, { searchedMax: 2 });
    expect(coverage).toMatchObject({ isComplete: false, cutShort: { count: 2 } });
  });

  test("counts more denied znodes than it names, over all parents", async () => {
    const znodes = many(240, (n) => `${n % 2}/${n}`);
    const root = await store(znodes);
    await Promise.all(Object.keys(znodes).map((path) => world.protect(`${root}/${path}`, "c")));
    expect((await search(root)).coverage.denied.count).toBe(240);
  });
});

describe("the limit of a search", () => {
  const { store, search } = storedApplications();

  test("also ends it after costly applications", async () => {
    const root = await store({ ...many(60, (n) => `entries/${entry(n)}`), "other/last-run": "" });
    expect(await search(root, { searchedMax: 3 })).toMatchObject({
      found: ["queue "],
      coverage: { cutShort: { paths: [`${root}/other`] } },
    });
  });

  test("is not used up by a deep subtree before its sibling is searched", async () => {
    const root = await store({
      ...many(64, (n) => `deep/${[...n.toString(2).padStart(6, "0")].join("/")}`),
      ...many(8, (n) => `job/${n}`),
      "job/last-run": "",
    });
    expect((await search(root, { searchedMax: 60 })).found).toEqual(["job /job"]);
  });
});

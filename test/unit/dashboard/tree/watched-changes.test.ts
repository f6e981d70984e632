import { expect, onTestFinished, test, vi } from "vitest";
import { LIMITS } from "../../../../src/dashboard/limits.ts";
import { WatchedChanges } from "../../../../src/dashboard/tree/watched-changes.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

async function recording(changes = new WatchedChanges()) {
  let listener = (_event: object): void => {};
  const client = idleClient({
    watch: async () => ({ on: (added: typeof listener) => (listener = added), close() {} }),
  });
  const since = async (after?: number) => {
    const page = await changes.since(client, after);
    return { ...page, changes: page.changes.map(({ path }) => path) };
  };
  return {
    since,
    start: (await since()).cursor,
    emit: (type: string, path = "/") => listener({ type, path }),
  };
}

test("a poller gets each change once while old ones are dropped, and an unknown cursor gets a gap", async () => {
  const { since, start, emit } = await recording();
  let cursor = start;
  for (const count of [1, 0, LIMITS.changesMax, LIMITS.changesMax - 1, 1, LIMITS.changesMax]) {
    const paths = Array.from({ length: count }, (_, at) => `/${cursor + at}`);
    for (const path of paths) emit("created", path);
    emit("childrenChanged");
    const page = await since(cursor);
    expect([page.changes, page.hasGap]).toEqual([paths, false]);
    cursor = page.cursor;
  }
  for (const unknown of [start, cursor + 1]) expect((await since(unknown)).hasGap).toBe(true);
});

test("a gap of the watch is reported once, and only for its own client", async () => {
  const changes = new WatchedChanges();
  const [{ since, start, emit }, other] = [await recording(changes), await recording(changes)];
  emit("gap");
  emit("created", "/a");
  const page = await since(start);
  expect(page).toMatchObject({ changes: ["/a"], hasGap: true });
  for (const quiet of [await since(page.cursor), await other.since(other.start)])
    expect(quiet).toMatchObject({ changes: [], hasGap: false });
});

test("a poll postpones the end of the watch", async () => {
  const { since } = await recording();
  const timer = setTimeout(() => {});
  clearTimeout(timer);
  const refresh = vi.spyOn(Object.getPrototypeOf(timer), "refresh");
  onTestFinished(() => refresh.mockRestore());
  await since();
  expect(refresh).toHaveBeenCalled();
});

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect } from "vitest";
import { scenario } from "../../support/recipes/scenario.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

scenario("the released holds of a MultiLock are freed although they have listeners", async (a) => {
  const lock = new a.recipes.MultiLock(a.zk, ["/one", "/two"]);
  const use = async (): Promise<WeakRef<object>> => {
    await using hold = await lock.acquire();
    hold.signal.addEventListener("abort", () => hold.holds);
    return new WeakRef(hold);
  };
  const holds: WeakRef<object>[] = [];
  for (let count = 0; count < 20; count++) holds.push(await use());
  await use();
  await a.sleep(5000);
  collectGarbage();
  expect(holds.filter((hold) => hold.deref() !== undefined)).toHaveLength(0);
});

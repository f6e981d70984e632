/**
 * Calls `run(name, failedNeeds)` for each of the `selected` steps once its predecessors have finished, and resolves
 * when all are done. `run` resolves with whether the step passed. An unselected step passes if its `needs` have, and
 * still orders the steps around it.
 */
export async function schedule(steps, selected, run) {
  const results = new Map();
  const resultOf = (name) => {
    if (!results.has(name)) results.set(name, start(name));
    return results.get(name);
  };
  async function start(name) {
    const { needs = [], after = [] } = steps[name];
    const passed = await Promise.all([...needs, ...after].map(resultOf));
    if (!selected.includes(name)) return needs.every((_, at) => passed[at]);
    return await run(
      name,
      needs.filter((_, at) => !passed[at]),
    );
  }
  await Promise.all(Object.keys(steps).map(resultOf));
}

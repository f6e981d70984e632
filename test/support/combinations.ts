/** Every way to choose one value from each list. */
export function combinations<const Lists extends readonly (readonly unknown[])[]>(
  ...lists: Lists
): { -readonly [At in keyof Lists]: Lists[At][number] }[] {
  return lists.reduce<unknown[][]>(
    (rows, list) => rows.flatMap((row) => list.map((value) => [...row, value])),
    [[]],
  ) as never;
}

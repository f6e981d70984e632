import { trailingSequence } from "../../protocol/counter-marker.ts";

/** A URL-encoded name, as Dubbo writes them, in its decoded form. Any other name is returned unchanged. */
export function decodedName(name: string): string {
  if (!name.includes("%")) return name;
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

/** A path with each of its names decoded. */
export function decodedPath(path: string): string {
  return path.includes("%") ? path.split("/").map(decodedName).join("/") : path;
}

/** Sorts names as `ls` does, except that sequential ones come last and in the order of their numbers. */
export function inDisplayOrder(names: readonly string[]): string[] {
  const plain: string[] = [];
  const sequential: { name: string; number: number }[] = [];
  for (const name of names.toSorted()) {
    // A longer run of digits is a timestamp or an id.
    const number = /\d/.test(name.at(-11) ?? "") ? undefined : trailingSequence(name);
    if (number === undefined) plain.push(name);
    else sequential.push({ name, number });
  }
  return plain.concat(sequential.sort((a, b) => a.number - b.number).map(({ name }) => name));
}

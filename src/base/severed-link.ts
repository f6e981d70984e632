import { existsSync, readlinkSync } from "node:fs";
import { dirname, resolve } from "node:path";

/**
 * Explains a missing `path` that is caused by a dangling symbolic link, for example one to an unmounted disk. Returns
 * undefined if the path has no such link.
 */
export function severedLink(path: string): string | undefined {
  for (let at = resolve(path); !existsSync(at); at = dirname(at)) {
    const target = targetOf(at);
    if (target !== undefined) return describeSeveredLink(at, target);
    if (dirname(at) === at) return undefined;
  }
  return undefined;
}

export function describeSeveredLink(link: string, target: string): string {
  return `${link} is a link to ${resolve(dirname(link), target)}, which is not there`;
}

function targetOf(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    // The path is not a link, or does not exist.
    return undefined;
  }
}

import type { Client, GetResult } from "../client/index.ts";
import { INSPECTIONS, type Inspections, inspectionIn } from "../protocol/inspection.ts";
import { childOf } from "../protocol/path.ts";
import { absence } from "./walk/paced-walk.ts";

/** Queries the server about a path. Undefined if the caller may not read it, or on an Apache server. */
export async function inspect<Subject extends keyof Inspections>(
  client: { get(path: string): Promise<GetResult> },
  subject: Subject,
  path: string,
): Promise<Inspections[Subject] | undefined> {
  const reply = await client.get(childOf(path, INSPECTIONS[subject])).catch(absence);
  return typeof reply === "string" ? undefined : inspectionIn<Subject>(reply);
}

/** The path that the server sees. */
export function serverPathOf({ chroot }: Client, path: string): string {
  return path === "/" ? chroot || path : chroot + path;
}

/** Whether `path` is `top` or lies below it. */
export function isWithin(path: string, top: string): boolean {
  return path === top || path.startsWith(childOf(top, ""));
}

import { join } from "node:path";
import { REPOSITORY } from "../../support/repository/root.ts";

/** The releases from which the tests upgrade, oldest first. */
export const EARLIER = [
  "3f77f50c",
  "eede5173",
  "4142a6e0",
  "ae4e6f32",
  "91945877",
  "5f255831",
  "6aa2a61d",
] as const;

/** What build-roots.sh writes. */
export const ROOTS = join(REPOSITORY, ".cache/deployment/roots");

export type Build = (typeof EARLIER)[number] | "current";

/** The directory with the tarball of a build, which is also the context of its image. */
export const packedIn = (build: Build): string => join(REPOSITORY, ".cache/deployment", build);

import { join } from "node:path";
import { REPOSITORY } from "../../support/repository/root.ts";

/** The release from which the tests upgrade. */
export const EARLIER = "3f77f50c";

/** What build-roots.sh writes. */
export const ROOTS = join(REPOSITORY, ".cache/deployment/roots");

export type Build = typeof EARLIER | "current";

/** The directory with the tarball of a build, which is also the context of its image. */
export const packedIn = (build: Build): string => join(REPOSITORY, ".cache/deployment", build);

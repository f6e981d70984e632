import { join } from "node:path";
import { releasedSince } from "../../support/release/releases.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

/** The releases from which the tests upgrade, oldest first. */
export const EARLIER = releasedSince("3f77f50c");

/** What build-roots.sh writes. */
export const ROOTS = join(REPOSITORY, ".cache/deployment/roots");

/** A commit of `EARLIER`, or "current". */
export type Build = string;

/** The directory with the tarball of a build, which is also the context of its image. */
export const packedIn = (build: Build): string => join(REPOSITORY, ".cache/deployment", build);

/** A file in the ensemble's directory cannot be used. */
export class DirectoryError extends Error {}

export const NODE_VERSIONS: readonly string[];
export function installCached(name: string, packages: Readonly<Record<string, string>>): string;
export function installNode(version: string): string;

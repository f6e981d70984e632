export function installDebianPackages(): void;
export function installPrograms(packages: Readonly<Record<string, string>>): void;

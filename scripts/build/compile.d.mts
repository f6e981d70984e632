import type { BuildOptions, BuildResult } from "esbuild";
import type { Plugin } from "vitest/config";

export function compileModule(source: string, path: string): Promise<{ code: string; map: string }>;
export const compiler: Plugin;
export function bundleTool(options: BuildOptions): Promise<BuildResult>;
export function withShellFiles(source: string, path: string): string;

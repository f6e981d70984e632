import { styleText } from "node:util";
import type { Variables } from "../installation/script-environment.ts";

/** Functions that colour text, or return it unchanged if colours are off. */
export interface Painter {
  readonly isTerminal: boolean;
  readonly isColored: boolean;
  dim(text: string): string;
  bold(text: string): string;
  red(text: string): string;
  green(text: string): string;
  yellow(text: string): string;
  cyan(text: string): string;
}

/**
 * Enables colours on a terminal only. A non-empty NO_COLOR disables them (https://no-color.org), and FORCE_COLOR
 * enables them elsewhere.
 */
export function painter(isTerminal: boolean, variables: Variables): Painter {
  const isForced = Boolean(variables.FORCE_COLOR) && variables.FORCE_COLOR !== "0";
  const isColored = !variables.NO_COLOR && (isForced || (isTerminal && variables.TERM !== "dumb"));
  const paint =
    (style: Parameters<typeof styleText>[0]) =>
    (text: string): string =>
      isColored ? styleText(style, text, { validateStream: false }) : text;
  return {
    isTerminal,
    isColored,
    dim: paint("dim"),
    bold: paint("bold"),
    red: paint("red"),
    green: paint("green"),
    yellow: paint("yellow"),
    cyan: paint("cyan"),
  };
}

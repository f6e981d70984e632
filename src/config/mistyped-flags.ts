// Java does not start with a word among its flags that is no option. A server that ignored the word would lose the
// protection that it was meant to set. The word may also be a part of a password, so messages show only names.
import { type ConfigProblem, showHidden } from "./config-error.ts";
import { asksForProtection } from "./protections.ts";

/** The forms of the options of Java 8 and later, other than system properties. */
const JVM_OPTIONS = [
  /^(-X(?!(mx|ms|mn|ss)\w*-D)|@|$)/,
  /^--[a-z][a-z@-]*(=|$)/,
  /^-(agentlib|agentpath|javaagent|splash):/,
  /^-(verbose|ea|da|(en|dis)ableassertions)(:|$)/,
  /^-(server|client|zero|minimal|dcevm|d32|d64|esa|dsa|(en|dis)ablesystemassertions|showversion|cp|classpath|p)$/,
  /^-(verbosegc|noclassgc|noverify|verify|verifyremote|debug|(mx|ms|ss|oss)\d+[kKmMgG]?)$/,
];

/** The options whose value is the next word. */
const TAKES_NEXT_WORD =
  /^(-(cp|classpath|p)|--((class|module|upgrade-module)-path|add-\w+|(limit|patch)-modules?|enable-native-access))$/;

/** The flags whose value may be any text, including another flag: a property, an agent's options, and a command. */
const TAKES_ANY_TEXT = /^-(D|(agentlib|agentpath|javaagent):[^=]*=|XX:On(OutOfMemory)?Error=)/;

const NAME = String.raw`(?:zookeeper|jute|java|javax)\.[\w.-]+`;
/** A property that follows another flag without a blank. */
const JOINED_PROPERTY = new RegExp(`(?<=.)-D(${NAME})=(.*)`, "s");
/** A property with a colon in place of its equals sign. Java takes the value for a part of the name. */
const COLON_PROPERTY = new RegExp(`^-D(${NAME}):(.*)`, "s");
/** The start of a word that is clearly the name of a flag, and so no part of a value. */
const FLAG_NAME = new RegExp(String.raw`^(?:\W*[Dd]?|-X\w+-D)${NAME}|^[\u2010-\u2015\u2212\uff0d][DX][\w.]+`);

const ADVICE =
  "Write each flag in java.env, SERVER_JVMFLAGS and JVMFLAGS like -Dname=value, with a plain hyphen, straight quotes around the whole list, and blanks only between flags";

/** A server's flags, without the mistyped ones. */
export interface CheckedFlags {
  readonly words: readonly string[];
  readonly problems: readonly ConfigProblem[];
}

/** Finds the words with which Java would not start, and the protections that it would take for a part of a value. */
export function checkFlags(all: readonly string[]): CheckedFlags {
  const words: string[] = [];
  const reasons = new Set<string>();
  let place = "the first word";
  for (const [at, word] of all.entries()) {
    const [, joined, value = ""] = JOINED_PROPERTY.exec(word) ?? [];
    const [, beforeColon, afterColon = ""] = COLON_PROPERTY.exec(word) ?? [];
    const takesAnyText = TAKES_ANY_TEXT.test(word);
    const isOption = JVM_OPTIONS.some((form) => form.test(word));
    if (beforeColon !== undefined && asksForProtection(beforeColon, afterColon))
      reasons.add(
        `-D${beforeColon} among the JVM flags has a colon in place of =, so it would have no effect`,
      );
    else if (takesAnyText && joined !== undefined && asksForProtection(joined, value))
      reasons.add(`-D${joined} among the JVM flags has no blank before it, so it would have no effect`);
    else if (takesAnyText || (isOption && joined === undefined)) {
      words.push(word);
      place = `the word after ${showHidden(/^(-XX:)?[^=:]*/.exec(word)![0])}`;
    } else if (TAKES_NEXT_WORD.test(all[at - 1] ?? "")) words.push(word);
    else {
      // After a blank in a value, even a word that looks like a name may be a part of that value.
      const name = all[at - 1]?.endsWith("=") ? undefined : FLAG_NAME.exec(word)?.[0];
      reasons.add(
        `${name === undefined ? place : showHidden(name)} among the JVM flags is not an option of Java`,
      );
    }
  }
  return { words, problems: [...reasons].map((reason) => ({ reason, advice: ADVICE })) };
}

/**
 * Returns a flag as the log may show it. An agent's options can contain a password. So can a property's value, also if
 * it follows a colon, or if the property is joined to another flag.
 */
export function withoutValue(flag: string): string {
  return flag.replace(/^(-\w*agent\w*:[^=]*(?==)|.*?-D[^=:]*(?=[=:])).*/s, "$1");
}

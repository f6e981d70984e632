/** Keeps a secret out of messages when it was given in place of the path of its file. */

const NOT_SHOWN = "(not shown: the value may be a secret, and must be a path)";

/** PEM, several lines, a setting or JAAS section with a password, or a key in base64. */
const CONTENTS =
  /-----(BEGIN|END)|[\r\n]|password\s*=|=\s*"|(?=[a-z\d+/]*[A-Z][a-z\d+/]*[A-Z])[A-Za-z\d+/]{64,}={0,2}$/;
/** A random password can begin with a slash too, but hardly with a directory such as `/etc/` or `/Users/`. */
const EVIDENT_PATH = /^((\.\.?|~|[A-Za-z]:|\\)[\\/]|\/[A-Za-z][a-z\d_.-]*(\/|$))/;

/** The name of a file that cannot be read, unless it looks like the contents of such a file. */
export function shownPath(name: string): string {
  return CONTENTS.test(name) ? NOT_SHOWN : name;
}

/** Like {@link shownPath} for a file with a password. Any text can be one, so only an evident path is shown. */
export function shownPasswordPath(name: string): string {
  return EVIDENT_PATH.test(name) ? shownPath(name) : NOT_SHOWN;
}

/** Chooses between the two by the name of the setting, flag or property that has this value. */
export function shownValueOf(setting: string, value: string): string {
  return /password-?(path|file)|auth-?file/i.test(setting) ? shownPasswordPath(value) : shownPath(value);
}

/** Why a file cannot be read, without the path that the system's message quotes. */
export function reasonWithoutPath({ message, code }: NodeJS.ErrnoException): string {
  return /^E[A-Z]+: [^,]*/.exec(message)?.[0] ?? code ?? "it is not the name of a file";
}

/** Removes every PEM private key from a message, whichever argument or setting it came from. */
export function withoutPrivateKeys(text: string): string {
  return text.replace(
    /-----BEGIN [A-Z ]*PRIVATE KEY-----(.*?-----END [A-Z ]*-----|.*(?=\n$)|.*)/gs,
    "(a private key, not shown)",
  );
}

/** Removes `user:password@` from a URL or an address. */
export function withoutUserInfo(address: string): string {
  return address.replace(/[^\s/,:]+:(?!\/\/)[^,]*@/g, "***@");
}

/** Masks the password of each URL in a text. It may have unescaped slashes, and a properties file may escape colons. */
export function withoutUrlPasswords(text: string): string {
  return text.replace(/(:\/\/[^\s/:]*:)\S*@/g, "$1***@");
}

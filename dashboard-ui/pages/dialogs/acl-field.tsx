import type { Signal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { type AclEntry, splitAclEntry } from "../../../src/actions/acl-entry.ts";
import { Text } from "../../components/links.tsx";
import { about } from "../../state/visitor.ts";
import { describeAcl } from "../../values/acl-description.ts";

/** Each scheme's label, and either its fixed id or the form of its ids. */
const SCHEMES: ReadonlyMap<string, { label: string; id?: string; example?: string }> = new Map([
  ["world", { label: "Everyone (world)", id: "anyone" }],
  ["auth", { label: "You (auth)", id: "" }],
  ["digest", { label: "User (digest)", example: "user:hash" }],
  ["sasl", { label: "SASL user", example: "user" }],
  ["ip", { label: "IP address", example: "10.0.0.0/8" }],
  ["x509", { label: "Certificate (x509)", example: "CN=name" }],
]);
const OTHER = "other";
const PERMISSIONS = { r: "Read", w: "Write", c: "Create", d: "Delete", a: "Admin" };

/** An ACL as the rows of an {@link AclField}. */
export function rowsOf(acl: readonly string[]): AclEntry[] {
  return acl.flatMap((entry) => splitAclEntry(entry) ?? []);
}

/** The rows of an {@link AclField} as `scheme:id:permissions`. */
export function entriesOf(rows: readonly AclEntry[]): string[] {
  return rows.map(({ scheme, id, perms }) => `${scheme}:${id}:${perms}`);
}

/** Edits an ACL, with one group of controls for each entry. */
export function AclField({ rows }: { rows: Signal<readonly AclEntry[]> }) {
  const addButton = useRef<HTMLButtonElement>(null);
  const remove = (index: number): void => {
    rows.value = rows.value.toSpliced(index, 1);
    addButton.current!.focus();
  };
  const hasNoIdentity =
    about.value?.operator?.isAnonymous && rows.value.some(({ scheme }) => scheme === "auth");
  return (
    <div class="field">
      ACL
      {rows.value.map((entry, index) => (
        <Entry
          key={index}
          label={`Entry ${index + 1}`}
          entry={entry}
          onChange={(change) => (rows.value = rows.value.with(index, { ...entry, ...change }))}
          onRemove={() => remove(index)}
        />
      ))}
      <div class="editor-status">
        <p class="plain">
          {entriesOf(rows.value.filter(({ scheme, id }) => id !== "" || scheme === "auth"))
            .map(describeAcl)
            .map(({ who, may }, index) => (
              <span key={index}>
                <Text>{who}</Text> {may}.{" "}
              </span>
            ))}
        </p>
        <button
          ref={addButton}
          type="button"
          onClick={() => (rows.value = [...rows.value, { scheme: "auth", id: "", perms: "cdrwa" }])}
        >
          Add entry
        </button>
      </div>
      {hasNoIdentity && (
        <p class="hint">"You" needs an identity. Sign in with a user and a password first.</p>
      )}
    </div>
  );
}

function Entry(props: {
  label: string;
  entry: AclEntry;
  onChange(change: Partial<AclEntry>): void;
  onRemove(): void;
}) {
  const { entry, onChange } = props;
  // Typing the name of a custom scheme must not replace its field when a prefix of it is a known one.
  const isCustom = useRef(false);
  const known = isCustom.current ? undefined : SCHEMES.get(entry.scheme);
  const choose = (scheme: string): void => {
    isCustom.current = scheme === OTHER;
    onChange({ scheme: scheme === OTHER ? "" : scheme, id: SCHEMES.get(scheme)?.id ?? "" });
  };
  const toggle = (letter: string): void => {
    const perms = [..."cdrwa"].filter((each) => entry.perms.includes(each) !== (each === letter));
    onChange({ perms: perms.join("") });
  };
  const input = (label: string, key: "scheme" | "id", placeholder = label) => (
    <input
      type="text"
      aria-label={label}
      placeholder={placeholder}
      required={key === "scheme" || known !== undefined}
      spellcheck={false}
      autocapitalize="off"
      value={entry[key]}
      onInput={(event) => onChange({ [key]: event.currentTarget.value })}
    />
  );
  return (
    <fieldset class="acl-entry" aria-label={props.label}>
      <select
        aria-label="Scheme"
        value={known ? entry.scheme : OTHER}
        onChange={(event) => choose(event.currentTarget.value)}
      >
        {[...SCHEMES].map(([scheme, { label }]) => (
          <option key={scheme} value={scheme}>
            {label}
          </option>
        ))}
        <option value={OTHER}>Other scheme</option>
      </select>
      {known === undefined && input("Scheme name", "scheme")}
      {known?.id === undefined && input("ID", "id", known?.example)}
      <button type="button" onClick={props.onRemove}>
        Remove
      </button>
      <div class="toolbar">
        {Object.entries(PERMISSIONS).map(([letter, label]) => (
          <label key={letter} class="check">
            <input type="checkbox" checked={entry.perms.includes(letter)} onChange={() => toggle(letter)} />
            {label}
          </label>
        ))}
      </div>
    </fieldset>
  );
}

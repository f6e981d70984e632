import { type Signal, useSignal } from "@preact/signals";
import type { AclEntry } from "../../../src/actions/acl-entry.ts";
import { Check } from "../../components/controls.tsx";
import { Notice } from "../../components/states.tsx";
import { AclField, entriesOf, rowsOf } from "./acl-field.tsx";

/** Says which znodes would be open to more clients, and asks to confirm that. */
export function Widening({ text, isConfirmed }: { text: string; isConfirmed: Signal<boolean> }) {
  return (
    <>
      <Notice tone="warn">{`${text}.`}</Notice>
      <Check label="Give those clients access" isOn={isConfirmed} />
    </>
  );
}

interface OtherAcl {
  readonly isOn: Signal<boolean>;
  readonly rows: Signal<readonly AclEntry[]>;
  /** Undefined if the znodes keep the ACLs of their source. */
  entries(): string[] | undefined;
}

/** The state of an {@link OtherAclField}. */
export function useOtherAcl(): OtherAcl {
  const isOn = useSignal(false);
  const rows = useSignal<readonly AclEntry[]>(rowsOf(["auth::cdrwa"]));
  return { isOn, rows, entries: () => (isOn.value ? entriesOf(rows.value) : undefined) };
}

/** Offers one ACL in place of those of the source. */
export function OtherAclField({ acl: { isOn, rows } }: { acl: OtherAcl }) {
  return (
    <>
      <Check label="Give the new znodes another ACL" isOn={isOn} />
      {isOn.value && <AclField rows={rows} />}
    </>
  );
}

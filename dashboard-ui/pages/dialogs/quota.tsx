import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { call } from "../../state/api.ts";
import type { ZnodeDialogProps } from "./znode-dialog.ts";

const LIMITS = [
  ["count", "Znodes, soft limit"],
  ["countHardLimit", "Znodes, hard limit"],
  ["bytes", "Bytes, soft limit"],
  ["byteHardLimit", "Bytes, hard limit"],
] as const;

function limitOf(label: string, text: string): number {
  if (!/^\d{0,15}$/.test(text))
    throw new Error(`${label}: enter a whole number, or leave it empty for no limit.`);
  return text === "" ? -1 : Number(text);
}

/** Sets, changes or removes the quota of a subtree. */
export function QuotaDialog({ path, quota, onClose }: ZnodeDialogProps) {
  const fields = useMemo(
    () =>
      LIMITS.map(([key, label]) => ({
        key,
        label,
        text: signal(quota && quota.limits[key] >= 0 ? String(quota.limits[key]) : ""),
      })),
    [],
  );
  const save = async () => {
    await call("setQuota", {
      path,
      ...Object.fromEntries(fields.map(({ key, label, text }) => [key, limitOf(label, text.value.trim())])),
    });
    return "close" as const;
  };
  return (
    <Dialog title="Quota" path={path} action="Save" onSubmit={save} onClose={onClose}>
      <div class="two-columns">
        {fields.map(({ key, label, text }) => (
          <Field key={key} label={label} text={text} placeholder="No limit" />
        ))}
      </div>
      <p class="hint">
        With <code>enforceQuota=true</code> the servers log a warning above a soft limit, and reject writes
        above a hard one. Clear all fields to remove the quota.
      </p>
    </Dialog>
  );
}

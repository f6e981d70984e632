import { useSignal } from "@preact/signals";
import { parseDuration } from "../../../src/base/duration.ts";
import type { Responses } from "../../../src/dashboard/shared/api.ts";
import type { RuleStatus } from "../../../src/protocol/rules.ts";
import { Check, Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { call, failureOf } from "../../state/api.ts";
import { plural } from "../../values/format.ts";

const EXPIRY_DAYS_MAX = 3650;

const EXAMPLES = [
  ["address 10.0.0.7 requests=100", "limits a client"],
  ["identity sasl:batch block", "blocks a client"],
  ["subtree /kafka write=x509:CN=kafka", "lets only kafka write there"],
  ["subtree /secrets read=sasl:vault", "lets only vault read and write there"],
  ["subtree /secrets history=sasl:vault", "admits vault to history and undo there"],
] as const;

/** Once a rule has been rejected because it would lock clients out, the visitor can confirm that for this very rule. */
function useLockoutConsent(text: string) {
  const rejected = useSignal<string | null>(null);
  const isForced = useSignal(false);
  const isAsked = rejected.value === text;
  return {
    checkbox: isAsked && <Check label="Lock those clients out" isOn={isForced} />,
    send: <T,>(request: (force: boolean) => Promise<T>): Promise<T> =>
      request(isAsked && isForced.value).catch((error) => {
        if (failureOf(error).code === "LOCKOUT") [rejected.value, isForced.value] = [text, false];
        throw error;
      }),
  };
}

/** Adds a rule. One that was suggested starts in report-only mode. */
export function AddRuleDialog(props: {
  suggested: string;
  onAdded(rule: Responses["addRule"]): void;
  onClose(): void;
}) {
  const { suggested, onAdded, onClose } = props;
  const rule = useSignal(suggested);
  const expiry = useSignal("");
  const comment = useSignal("");
  const isReportOnly = useSignal(suggested !== "");
  const consent = useLockoutConsent(rule.value);
  const add = async () => {
    const duration = expiry.value.trim();
    const expiresInMs = duration === "" ? undefined : parseDuration(duration);
    if (duration !== "" && !(expiresInMs! >= 1000 && expiresInMs! <= EXPIRY_DAYS_MAX * 86_400_000))
      throw new Error(
        `Expires after: enter a duration from 1s to ${EXPIRY_DAYS_MAX}d, such as 15m or 2h, or leave it empty.`,
      );
    const mode = isReportOnly.value ? "report-only" : "enforced";
    const added = await consent.send((force) =>
      call("addRule", { rule: rule.value, mode, expiresInMs, comment: comment.value, force }),
    );
    onAdded(added);
    return "close" as const;
  };
  return (
    <Dialog
      title="Add a rule"
      action="Add rule"
      isDisabled={rule.value.trim() === ""}
      onSubmit={add}
      onClose={onClose}
    >
      <Field label="Rule" text={rule} />
      <p class="hint">
        {EXAMPLES.map(([text, meaning]) => (
          <span key={text}>
            <code>{text}</code> {meaning}
            <br />
          </span>
        ))}
      </p>
      <div class="two-columns">
        <Field label="Expires after" text={expiry} placeholder="Never" />
        <Field label="Comment" text={comment} />
      </div>
      <Check label="Report only: count what it would reject, and reject nothing" isOn={isReportOnly} />
      {consent.checkbox}
    </Dialog>
  );
}

/** Confirms that a rule is to be enforced or removed. */
export function ChangeRuleDialog(props: { change: "Enforce" | "Remove"; rule: RuleStatus; onClose(): void }) {
  const { change, rule, onClose } = props;
  const consent = useLockoutConsent(rule.rule);
  const submit = async () => {
    if (change === "Enforce") await consent.send((force) => call("enforceRule", { id: rule.id, force }));
    else await call("removeRule", { id: rule.id });
    return "close" as const;
  };
  return (
    <Dialog
      title={`${change} rule ${rule.id}?`}
      action={change}
      isDangerous
      onSubmit={submit}
      onClose={onClose}
    >
      <p>
        <code>
          <Text>{rule.rule}</Text>
        </code>
      </p>
      {change === "Enforce" && rule.count > 0 && (
        <Notice tone="warn">{`It has matched ${plural(rule.count, "request")} so far. Such requests will be delayed or rejected.`}</Notice>
      )}
      {change === "Remove" && !rule.reportOnly && /^subtree \S+ (block$|.*\bread=)/.test(rule.rule) && (
        <Notice tone="warn">
          It also hides the history of its subtree, including deleted znodes. Removing it shows those earlier
          values to the clients that a rule with history= admits there.
        </Notice>
      )}
      {consent.checkbox}
    </Dialog>
  );
}

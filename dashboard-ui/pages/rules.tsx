import { useSignal } from "@preact/signals";
import type { Responses } from "../../src/dashboard/shared/api.ts";
import type { RuleStatus } from "../../src/protocol/rules.ts";
import { Badge, Card, Page, Table } from "../components/layout.tsx";
import { Text } from "../components/links.tsx";
import { Empty, Loaded, Notice, withCommands } from "../components/states.tsx";
import { call } from "../state/api.ts";
import { usePoll } from "../state/use-poll.ts";
import { mayWrite } from "../state/visitor.ts";
import { count, DASH, dateAndTime } from "../values/format.ts";
import { AddRuleDialog, ChangeRuleDialog } from "./dialogs/rule.tsx";

const CLIENTS_MAX = 10;

type Change = { readonly change: "Enforce" | "Remove"; readonly rule: RuleStatus };

/** The ensemble's rules, the clients that they have matched, and suggestions. */
export function RulesPage() {
  const polled = usePoll(() => call("rules"), 3000);
  /** The text with which the dialog for a new rule has been opened. */
  const adding = useSignal<string | null>(null);
  const changing = useSignal<Change | null>(null);
  /** The rule that the visitor has just added. Its warnings are shown while it exists. */
  const added = useSignal<Responses["addRule"] | null>(null);
  const lastWarnings = polled.value?.rules.some(({ id }) => id === added.value?.id)
    ? added.value!.warnings
    : [];
  const addButton = (label: string, rule: string) =>
    mayWrite.value && (
      <button type="button" class={rule === "" ? "primary" : ""} onClick={() => (adding.value = rule)}>
        {label}
      </button>
    );
  return (
    <Page
      title="Rules"
      note="Limits, blocks and restricted subtrees, on all members"
      actions={polled.failure === undefined && addButton("Add rule", "")}
    >
      <Loaded polled={polled}>
        {({ rules, suggestions, warnings, countedOn }) => (
          <>
            {[...new Set([...warnings, ...lastWarnings])].map((text) => (
              <Notice key={text} tone="warn">
                {text}
              </Notice>
            ))}
            {countedOn !== null && (
              <Notice tone="info">{`Counts and suggestions are only from server ${countedOn.join(" and ")}. \`menagerie rule list\` and \`menagerie rule suggest\` ask every member.`}</Notice>
            )}
            <Card title="In effect">
              {rules.length === 0 ? (
                <Empty icon="rules" title="No rules" text="Only the ACLs restrict clients." />
              ) : (
                <Table
                  label="Rules"
                  columns={["Id", "Rule", "Mode", "Set by", "Expires", "Matched", "Actions"]}
                  numbersFrom={5}
                >
                  {rules.map((rule, at) => (
                    <RuleRow
                      key={rule.znode ?? at}
                      rule={rule}
                      onChange={(change) => ([changing.value, added.value] = [change, null])}
                    />
                  ))}
                </Table>
              )}
            </Card>
            {rules.map(
              (rule, at) => rule.clients.length > 0 && <MatchedClients key={rule.znode ?? at} rule={rule} />,
            )}
            {suggestions.length > 0 && (
              <Card title="Suggestions" note="From the writes since the start">
                <Table label="Suggestions" columns={["Rule", "Note", "Actions"]} numbersFrom={2}>
                  {suggestions.map(({ subtree, rule, note }) => (
                    <tr key={subtree}>
                      <td>
                        <code>
                          <Text>{rule ?? subtree}</Text>
                        </code>
                      </td>
                      <td class="muted">{withCommands(note ?? "")}</td>
                      <td class="number">{rule !== null && addButton("Try", rule)}</td>
                    </tr>
                  ))}
                </Table>
              </Card>
            )}
          </>
        )}
      </Loaded>
      {adding.value !== null && (
        <AddRuleDialog
          suggested={adding.value}
          onAdded={(rule) => (added.value = rule)}
          onClose={() => (adding.value = null)}
        />
      )}
      {changing.value && <ChangeRuleDialog {...changing.value} onClose={() => (changing.value = null)} />}
    </Page>
  );
}

function RuleRow({ rule, onChange }: { rule: RuleStatus; onChange(change: Change): void }) {
  const { id, by, created, expires, comment, problem, reportOnly, selectsNothing, znode } = rule;
  const changes = reportOnly ? (["Enforce", "Remove"] as const) : (["Remove"] as const);
  return (
    <tr>
      <td data-label="Rule">{id}</td>
      <td>
        <code>
          <Text>{rule.rule}</Text>
        </code>
        <div class="muted">
          <Text>{problem === undefined ? (comment ?? "") : `It has no effect, because ${problem}.`}</Text>
        </div>
      </td>
      <td>
        <Badge tone={problem !== undefined ? "bad" : selectsNothing ? "warn" : reportOnly ? "info" : "good"}>
          {problem !== undefined ? "Damaged" : reportOnly ? "Report only" : "Enforced"}
        </Badge>
        {selectsNothing && (
          <div class="muted">
            {rule.rule.startsWith("subtree ") ? "Matches no znode" : "Matches no connected client"}
          </div>
        )}
      </td>
      <td>
        <Text>{by ?? (znode === null ? `clientLimits of server ${rule.serverId}` : DASH)}</Text>
        <div class="muted">{created !== undefined && dateAndTime(created)}</div>
      </td>
      <td data-label="Expires">{expires === undefined ? "Never" : dateAndTime(expires)}</td>
      <td class="number" data-label="Matched">
        {count(rule.count)}
      </td>
      <td class="number">
        {mayWrite.value &&
          znode !== null &&
          changes.map((change) => (
            <span key={change}>
              {" "}
              <button
                type="button"
                aria-label={`${change} rule ${id}`}
                onClick={() => onChange({ change, rule })}
              >
                {change}
              </button>
            </span>
          ))}
      </td>
    </tr>
  );
}

function MatchedClients({ rule: { id, effect, reportOnly, clients } }: { rule: RuleStatus }) {
  const title = `Rule ${id} ${reportOnly ? "would have" : "has"} ${effect === "limit" ? "delayed" : "rejected"}`;
  return (
    <Card
      title={title}
      note={clients.length > CLIENTS_MAX && `The top ${CLIENTS_MAX} of ${clients.length} clients`}
    >
      <Table label={title} columns={["Client", "Last request", "Last seen", "Requests"]} numbersFrom={3}>
        {clients.slice(0, CLIENTS_MAX).map((client) => (
          <tr key={`${client.address} ${client.identity}`}>
            <td>
              <Text>{`${client.address} ${client.identity}`}</Text>
            </td>
            <td>
              <Text>{client.request}</Text>
            </td>
            <td>{dateAndTime(client.time)}</td>
            <td class="number" data-label="Requests">
              {count(client.count)}
            </td>
          </tr>
        ))}
      </Table>
    </Card>
  );
}

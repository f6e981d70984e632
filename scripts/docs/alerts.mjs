import { stringify } from "yaml";

const HEADER = `# Alert rules for Menagerie, generated from its health conditions. See docs/guides/monitoring.md.
# They expect the scrape job "zookeeper". In MenagerieBackupOverdue, 3600 is backup.interval in seconds.
`;

/** The rule for all conditions that a server evaluates itself. */
const FINDING = {
  alert: "MenagerieFinding",
  expr: "menagerie_finding",
  for: "15m",
  labels: { severity: "warning" },
  annotations: {
    condition: "{{ $labels.condition }}",
    summary: "{{ $labels.instance }} reports {{ $labels.condition }}",
    description: "{{ $labels.advice }}",
  },
};

/** The Prometheus rule file. An alert that several conditions share has the text of the first. */
export function alertRules({ CONDITIONS }) {
  const rules = new Map();
  for (const { id, level, when, meaning, fix, alerts = [] } of CONDITIONS) {
    for (const alert of alerts.filter(({ name }) => !rules.has(name))) {
      rules.set(alert.name, {
        alert: `Menagerie${alert.name}`,
        expr: alert.expr,
        for: alert.for,
        labels: { severity: level === "error" || alert.isCritical ? "critical" : "warning" },
        annotations: {
          condition: id,
          summary: alert.summary ?? `{{ $labels.instance }}: ${when.replace(" between the readings", "")}`,
          description: `${meaning} ${fix}`,
        },
      });
    }
  }
  return (
    HEADER +
    stringify({ groups: [{ name: "menagerie", rules: [...rules.values(), FINDING] }] }, { lineWidth: 0 })
  );
}

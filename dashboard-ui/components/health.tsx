import { useEffect } from "preact/hooks";
import { health } from "../state/health.ts";
import { hrefOf } from "../state/route.ts";
import { Icon } from "./icon.tsx";

/** The health in the menu and in the tab's title. */
export function HealthBadge({ pageTitle }: { pageTitle: string }) {
  const { tone, label } = health.value;
  useEffect(() => {
    document.title = `${tone === "warn" || tone === "bad" ? "⚠ " : ""}${label} · ${pageTitle} · Menagerie`;
  }, [tone, label, pageTitle]);
  return (
    <a class={`health ${tone}`} href={hrefOf("overview")} aria-label={`Ensemble health: ${label}`}>
      <Icon name={tone} />
      {label}
    </a>
  );
}

/** The worst problem, for the pages other than the Overview. */
export function HealthBanner() {
  const { tone, problem } = health.value;
  if (problem === undefined) return null;
  return (
    <p class={`notice ${tone}`} role="status">
      <Icon name={tone} />
      <span>
        {problem}. <a href={hrefOf("overview")}>See the Overview</a>
      </span>
    </p>
  );
}

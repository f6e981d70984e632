import { Fragment } from "preact";
import { useEffect } from "preact/hooks";
import { ensemble, health } from "../state/health.ts";
import { hrefOf, route } from "../state/route.ts";
import { dashboardLinkOf } from "../values/dashboard-link.ts";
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

/** Says that this page's server is gone, and links to the same page on the other members. */
export function OfflineNotice() {
  const others = ensemble.value.value?.members.filter((member) => dashboardLinkOf(member, location)) ?? [];
  // Reading the route renders the links again after a navigation.
  const hash = route.value && location.hash;
  return (
    <p class="notice bad" role="alert">
      <Icon name="bad" />
      <span>
        Connection lost. This page is out of date, and reconnects automatically.
        {others.map(({ name, dashboardUrl }, at) => (
          <Fragment key={name}>
            {at === 0 ? " Continue on " : " or "}
            <a href={dashboardUrl + hash}>{name}</a>
            {at === others.length - 1 && "."}
          </Fragment>
        ))}
      </span>
    </p>
  );
}

import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { HealthBadge, HealthBanner, OfflineNotice } from "./components/health.tsx";
import { Icon } from "./components/icon.tsx";
import { Page } from "./components/layout.tsx";
import { Text } from "./components/links.tsx";
import { SignInEnded } from "./components/sign-in-ended.tsx";
import { Empty, Notice } from "./components/states.tsx";
import { ApplicationsPage } from "./pages/applications/applications-page.tsx";
import { ConfigurationPage } from "./pages/configuration.tsx";
import { SignInDialog } from "./pages/dialogs/sign-in.tsx";
import { LivePage } from "./pages/live.tsx";
import { MetricsPage } from "./pages/metrics.tsx";
import { OverviewPage } from "./pages/overview.tsx";
import { RulesPage } from "./pages/rules.tsx";
import { SessionsPage } from "./pages/sessions.tsx";
import { TrafficPage } from "./pages/traffic.tsx";
import { isTreeHidden, TreePage } from "./pages/tree/tree-page.tsx";
import { useHealthPoll } from "./state/health.ts";
import { hrefOf, route } from "./state/route.ts";
import { isDark, toggleTheme } from "./state/theme.ts";
import { usePoll } from "./state/use-poll.ts";
import {
  about,
  becomeVisitor,
  hasSignOutFailed,
  isSigningIn,
  pageKey,
  refreshVisitor,
  signOut,
} from "./state/visitor.ts";

const PAGES = [
  { name: "overview", title: "Overview", View: OverviewPage },
  { name: "applications", title: "Applications", View: ApplicationsPage },
  { name: "tree", title: "Tree", View: TreePage },
  { name: "sessions", title: "Sessions", View: SessionsPage },
  { name: "traffic", title: "Traffic", View: TrafficPage },
  { name: "rules", title: "Rules", View: RulesPage },
  { name: "live", title: "Live", View: LivePage },
  { name: "metrics", title: "Metrics", View: MetricsPage },
  { name: "configuration", title: "Configuration", View: ConfigurationPage },
] as const;

/** The frame around all pages. */
export function App() {
  const page = PAGES.find(({ name }) => name === route.value.page);
  const { failure } = usePoll(refreshVisitor, 3000);
  useHealthPoll(page?.name === "overview");
  useEffect(() => {
    scrollTo(0, 0);
  }, [page]);
  useEffect(() => addEventListener("keydown", focusSearch), []);
  return (
    <>
      <header class="side">
        <button type="button" class="skip" onClick={() => document.querySelector("main")!.focus()}>
          Skip to content
        </button>
        <a class="brand" href={hrefOf("overview")}>
          <img src="icon.svg" alt="" width={28} height={28} />
          Menagerie
        </a>
        <HealthBadge pageTitle={page?.title ?? "Not found"} />
        <nav aria-label="Pages">
          {PAGES.map(({ name, title }) => (
            <a key={name} href={hrefOf(name)} aria-current={name === page?.name ? "page" : undefined}>
              <Icon name={name} />
              <span>{title}</span>
            </a>
          ))}
        </nav>
        <Account />
      </header>
      <main tabIndex={-1}>
        {failure?.code === "OFFLINE" && <OfflineNotice />}
        {hasSignOutFailed.value && (
          <Notice tone="bad">The sign-out failed, so you are still signed in. Press Sign out again.</Notice>
        )}
        {page?.name !== "overview" && failure === undefined && <HealthBanner />}
        <SignInEnded>
          <button type="button" onClick={becomeVisitor}>
            Continue as a visitor
          </button>
        </SignInEnded>
        <Guarded key={`${page?.name} ${pageKey.value}`}>
          {page ? (
            <page.View />
          ) : (
            <Page title="Not found" note="The dashboard has no such page. Choose one from the menu." />
          )}
        </Guarded>
      </main>
      {isSigningIn.value && <SignInDialog />}
    </>
  );
}

function Account() {
  const operator = about.value?.operator;
  const state = about.value?.isReadOnly
    ? "Editing is disabled"
    : operator?.isVerified
      ? "Signed in"
      : operator?.isAnonymous
        ? "No password"
        : "Password not confirmed";
  const visitorState = about.value?.isReadOnly ? "Editing is disabled" : "Sign in to edit";
  return (
    <div class="account">
      <p>
        <strong>{operator ? <Text>{operator.user}</Text> : "Visitor"}</strong>
        <span class="muted">
          {operator ? state : about.value?.hasCertificate ? "Sign in to use your certificate" : visitorState}
        </span>
      </p>
      <button type="button" onClick={operator ? signOut : () => (isSigningIn.value = true)}>
        {operator ? "Sign out" : "Sign in"}
      </button>
      <button
        type="button"
        aria-label="Dark theme"
        title="Dark theme"
        aria-pressed={isDark.value}
        onClick={toggleTheme}
      >
        <Icon name="theme" />
      </button>
    </div>
  );
}

function Guarded({ children }: { children: ComponentChildren }) {
  const [error, retry] = useErrorBoundary((caught) => console.error(caught));
  if (!error) return <>{children}</>;
  return (
    <Empty icon="bad" title="This page failed" text={String(error)}>
      <button type="button" onClick={retry}>
        Try again
      </button>
    </Empty>
  );
}

function focusSearch(event: KeyboardEvent): void {
  if (event.key !== "/" || (event.target as Element).closest("input, textarea, dialog")) return;
  event.preventDefault();
  const focus = (): void => document.querySelector<HTMLElement>("input[type=search]")?.focus();
  if (route.value.page !== "tree" || !isTreeHidden.value) focus();
  else {
    isTreeHidden.value = false;
    requestAnimationFrame(focus);
  }
}

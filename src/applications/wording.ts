// The words that the command and the dashboard share. The pages use this file too, so it must not depend on Node.js.
import { ageText } from "../base/age-text.ts";
import type {
  Application,
  Coverage,
  Omitted,
  PauseChange,
  Problem,
  QueuePause,
  RepairCounts,
} from "./types.ts";

export const KIND_NAMES: Readonly<Record<Application["kind"], string>> = {
  queue: "Queue",
  partitions: "Partition group",
  job: "Scheduled job",
  service: "Service",
};

/** The workers of a group list its partitions, so their names are unknown once the last list has been deleted. */
export const NO_OWNERS = "No partition has an owner";

/** Worst first. */
const STATES = ["Problem", "Unknown", "Warning", "OK"] as const;
export type ApplicationState = (typeof STATES)[number];

const PATHS_MAX = 3;
const numbers = new Intl.NumberFormat("en");

/** `1 job` or `10,000 jobs`. */
export function amount(count: number, noun: string): string {
  return `${numbers.format(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function stateOf({ problems, isComplete, warnings }: Application): ApplicationState {
  if (problems.length > 0) return "Problem";
  if (!isComplete) return "Unknown";
  return warnings.length > 0 ? "Warning" : "OK";
}

/** Sorts by state, and then by path. */
export function problemsFirst(applications: readonly Application[]): Application[] {
  const rankOf = (application: Application): number => STATES.indexOf(stateOf(application));
  return applications.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.path < b.path ? -1 : 1));
}

/** Its problems and warnings. */
export function findingsOf({ problems, warnings, isComplete }: Application): string[] {
  const gaps = isComplete ? [] : ["Some of its znodes could not be read"];
  return [...problems.map(({ message }) => message), ...gaps, ...warnings].map(
    (text) => text.charAt(0).toUpperCase() + text.slice(1),
  );
}

/** Its numbers and ages, without a zero that one of its problems states. */
export function activityOf(application: Application, nowMs: number): string {
  const { format } = numbers;
  const hasProblem = (code: Problem["code"]): boolean =>
    application.problems.some((each) => each.code === code);
  switch (application.kind) {
    case "queue": {
      const {
        taken,
        waiting,
        delayed,
        oldestWaitingSinceMs: sinceMs,
        oldestTakenSinceMs: takenMs,
      } = application;
      const longest = takenMs === null ? "" : `; the longest has been taken for ${ageText(nowMs - takenMs)}`;
      const oldest = sinceMs === null ? "" : `; the oldest has waited ${ageText(nowMs - sinceMs)}`;
      return `${format(taken)} taken, ${format(waiting)} waiting, ${format(delayed)} delayed${oldest}${longest}`;
    }
    case "partitions": {
      const { workers, partitions } = application;
      if (workers + partitions === 0 && hasProblem("no-workers")) return NO_OWNERS;
      const counts = [
        ...(hasProblem("no-workers") ? [] : [amount(workers, "worker")]),
        ...(workers + partitions > 0 ? [amount(partitions, "partition")] : []),
      ];
      return counts.join(", ");
    }
    case "job": {
      const run = application.lastRun;
      if (run === null) return application.isComplete ? "No run yet" : "";
      return `Last run ${ageText(nowMs - run.startedAtMs)} ago on ${run.identifier}: ${run.outcome}`;
    }
    case "service": {
      const { instances, disabled } = application;
      if (hasProblem("no-instances")) return "";
      return amount(instances, "instance") + (disabled > 0 ? `, ${format(disabled)} disabled` : "");
    }
  }
}

/** One sentence about a finished search. It reports that all is well only if the search was complete. */
export function verdictOf(
  applications: readonly Application[],
  { isComplete }: Coverage,
  unmatchedCount = 0,
): string {
  const broken = applications.filter(({ problems }) => problems.length > 0).length;
  const all = amount(applications.length, "application");
  const warned = applications.filter(
    ({ problems, warnings }) => problems.length === 0 && warnings.length > 0,
  ).length;
  const verb = (count: number): string => (count === 1 ? "has" : "have");
  const others = warned > 0 ? `, and ${numbers.format(warned)} more ${verb(warned)} warnings` : "";
  if (broken > 0) return `${numbers.format(broken)} of ${all} ${verb(broken)} problems${others}`;
  if (!isComplete) return `The search is incomplete, and has found ${all}`;
  if (applications.length === 0) return "No applications were found";
  if (unmatchedCount > 0) return `Found ${all}, but none for ${amount(unmatchedCount, "threshold")}`;
  return `No problems in ${all}${warned > 0 ? `, but warnings in ${numbers.format(warned)}` : ""}`;
}

/** A sentence for each reason why a search is incomplete. */
export function gapsOf({ denied, cutShort }: Coverage): string[] {
  const listed = ({ count, paths }: Omitted): string =>
    paths.slice(0, PATHS_MAX).join(", ") +
    (count > PATHS_MAX ? ` and ${numbers.format(count - PATHS_MAX)} more` : "");
  return [
    ...(cutShort.count > 0 ? [`The search was cut short below ${listed(cutShort)}.`] : []),
    ...(denied.count > 0 ? [`Permission to read was denied for ${listed(denied)}.`] : []),
  ];
}

/** `in 5 min` or `5 min ago`. */
export function dueText(dueAtMs: number, nowMs: number): string {
  return dueAtMs > nowMs ? `in ${ageText(dueAtMs - nowMs)}` : `${ageText(nowMs - dueAtMs)} ago`;
}

/** `by digest:ann 5 min ago`. */
export function pauseText({ pausedBy, pausedAtMs }: QueuePause, nowMs: number): string {
  return `by ${pausedBy} ${ageText(Math.max(0, nowMs - pausedAtMs))} ago`;
}

/** What a pause or a resume has done. */
export function pauseChangeText(queue: string, { hasChanged, paused }: PauseChange, nowMs: number): string {
  if (paused === null) return hasChanged ? `Resumed ${queue}.` : `${queue} is not paused.`;
  return hasChanged
    ? `Paused ${queue}. Running jobs finish, and producers continue.`
    : `${queue} was already paused ${pauseText(paused, nowMs)}.`;
}

/** What a retry or a discard has done. */
export function repairText(action: "retry" | "discard", { done, missing }: RepairCounts): string {
  const gone = missing > 0 ? ` ${numbers.format(missing)} no longer existed.` : "";
  return `${action === "retry" ? "Retried" : "Discarded"} ${amount(done, "dead letter")}.${gone}`;
}

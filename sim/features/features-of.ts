import { DiskDamage } from "../damage/disk-damage.ts";
import type { ModeName } from "../modes/mode.ts";
import { DeposedLeaders } from "./deposed-leaders.ts";
import type { Feature, FeatureContext } from "./feature.ts";
import { OracleOperator } from "./oracle-operator.ts";
import { PlannedChanges } from "./planned-changes.ts";
import { Restores } from "./restores.ts";
import { WrongPasswords } from "./sasl.ts";

/** Creates the features of a run: those of its mode, and the changes of leader that every mode has. */
export function featuresOf(mode: ModeName, stage: FeatureContext): Feature[] {
  return [...featuresOfMode(mode, stage), new DeposedLeaders(stage), new PlannedChanges(stage)];
}

function featuresOfMode(mode: ModeName, stage: FeatureContext): Feature[] {
  switch (mode) {
    case "damage":
      return [new DiskDamage(stage)];
    case "sasl":
      return [new WrongPasswords(stage), new DiskDamage(stage)];
    case "restore":
      return [new Restores(stage)];
    case "oracle":
      return [new OracleOperator(stage)];
    default:
      return [];
  }
}

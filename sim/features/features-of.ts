import { DiskDamage } from "../damage/disk-damage.ts";
import { CongestedClients } from "../libraries/congested-clients.ts";
import type { ModeName } from "../modes/mode.ts";
import { DeposedLeaders } from "./deposed-leaders.ts";
import type { Feature, FeatureContext } from "./feature.ts";
import { OracleOperator } from "./oracle-operator.ts";
import { PlannedChanges } from "./planned-changes.ts";
import { Restores } from "./restores.ts";
import { WrongPasswords } from "./sasl.ts";

/** Creates the features of a run: those of its mode, and the changes of leader that every mode has. */
export function featuresOf(mode: ModeName, context: FeatureContext): Feature[] {
  return [...featuresOfMode(mode, context), new DeposedLeaders(context), new PlannedChanges(context)];
}

function featuresOfMode(mode: ModeName, context: FeatureContext): Feature[] {
  switch (mode) {
    case "damage":
      return [new DiskDamage(context)];
    case "sasl":
      return [new WrongPasswords(context), new DiskDamage(context)];
    case "restore":
      return [new Restores(context)];
    case "oracle":
      return [new OracleOperator(context)];
    case "congested":
      return [new CongestedClients(context)];
    default:
      return [];
  }
}

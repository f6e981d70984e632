// For node:test under its own mock timers.
import { mock, test } from "node:test";
import { connect } from "menagerie";
import * as testing from "menagerie/testing";
import { scenarios } from "./scenarios.cjs";

const fake = () => mock.timers.enable();
const restore = () => mock.timers.reset();

for (const [name, run] of Object.entries(scenarios({ testing, connect, fake, restore }))) test(name, run);

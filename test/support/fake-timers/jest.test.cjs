// For Jest, with the package as it is published: `menagerie/testing` under Jest's own fake timers.
const { connect } = require("menagerie");
const testing = require("menagerie/testing");
const { scenarios } = require("./scenarios.cjs");

const fake = () => jest.useFakeTimers();
const restore = () => jest.useRealTimers();

for (const [name, run] of Object.entries(scenarios({ testing, connect, fake, restore }))) test(name, run);

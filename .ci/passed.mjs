// Prints those of the steps that have passed according to a record.
//
//   node .ci/passed.mjs FOLDER STEP...

import { resultOf } from "./results.mjs";

const [folder, ...names] = process.argv.slice(2);
console.log(names.filter((name) => resultOf(folder, name).failed === 0).join(" "));

// The part of node-forge that we use. The whole package is many times as large.
require("node-forge/lib/rc2");
module.exports = require("node-forge/lib/forge");

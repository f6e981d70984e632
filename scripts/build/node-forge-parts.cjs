// The parts of node-forge that we use. The whole package is six times as large.
require("node-forge/lib/asn1");
require("node-forge/lib/rc2");
module.exports = require("node-forge/lib/forge");

/** The inputs of a full run, by file in targets/ and by export. Targets with cheap inputs get more of them. */
const INPUTS = {
  clients: { clientFrames: 2_000_000, clientRequests: 10_000, feedMessages: 600_000 },
  peers: {
    electionLink: 1_200_000,
    quorumLink: 1_200_000,
    repairMessages: 900_000,
    txns: 1_500_000,
    membership: 200_000,
  },
  members: { leaderPackets: 5000, learnerPackets: 5000, votes: 5000 },
  security: {
    digestTokens: 600_000,
    quorumAuth: 500_000,
    kerberosTokens: 300_000,
    certificates: 20_000,
    stores: 5000,
    revocationLists: 10_000,
    keytabs: 100_000,
  },
  settings: {
    zooCfg: 10_000,
    properties: 300_000,
    jaas: 400_000,
    passwordFile: 200_000,
    krb5Conf: 50_000,
    znodeExports: 50_000,
  },
  replies: { serverReplies: 50_000, ensembleConfig: 50_000, serviceRecords: 20_000 },
  files: {
    logs: 50_000,
    recovery: 5000,
    snapshots: 15_000,
    historyIndex: 30_000,
    damagedLogs: 5000,
    txnListings: 100_000,
    auditLines: 50_000,
  },
  backups: { backupFiles: 10_000, backupContents: 5000, encryptedParts: 20_000, s3Listings: 200_000 },
  directory: { epochFiles: 100_000, lockFiles: 50_000 },
  shell: { shellLines: 2000 },
  server: {
    fourLetterWords: 5000,
    feedRequests: 5000,
    historyRequests: 5000,
    adminRequests: 5000,
    apiRequests: 10_000,
    dashboardCalls: 10_000,
  },
};

/** Every target. */
export const PLAN = Object.entries(INPUTS).flatMap(([module, targets]) =>
  Object.entries(targets).map(([name, inputs]) => ({
    file: `reliability/fuzz/targets/${module}.ts`,
    name,
    inputs,
  })),
);

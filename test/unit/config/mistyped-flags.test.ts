import { join } from "node:path";
import { expect, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

const LOGIN = "zookeeper.sessionRequireClientSASLAuth";
const PASSWORD = "zookeeper.ssl.keyStore.password";

const load = (flags: string) => configFromEntries({ dataDir: "/data", clientPort: "0" }, flags.split(" "));

test.each([
  [`\u2013D${LOGIN}=true`, `\u2013D${LOGIN}`],
  [`\u200b-D${LOGIN}=true`, `-D${LOGIN}`],
  [`-D ${LOGIN}=true`, LOGIN],
  [`-D${LOGIN}= true`, `the word after -D${LOGIN}`],
  [`-D${LOGIN} =true`, `the word after -D${LOGIN}`],
  [`${LOGIN}=true`, LOGIN],
  [`-D${LOGIN}:true`, `-D${LOGIN}`],
  [`-${LOGIN}=true`, `-${LOGIN}`],
  [`-d${LOGIN}=true`, `-d${LOGIN}`],
  [`--D${LOGIN}=true`, `--D${LOGIN}`],
  [`"-D${LOGIN}=true"`, `"-D${LOGIN}`],
  [`-Xmx256m-D${LOGIN}=true`, `-Xmx256m-D${LOGIN}`],
  [`-Dfile.encoding=UTF-8-D${LOGIN}=true`, `-D${LOGIN}`],
  ["\u2013Djava.security.auth.login.config=/jaas", "\u2013Djava.security.auth.login.config"],
  ["--add-opens a/b=ALL-UNNAMED stray", "the word after --add-opens"],
  ["-XX:OnOutOfMemoryError='kill -9 %p'", "the word after -XX:OnOutOfMemoryError"],
  [`-javaagent:/jmx.jar=7070:/jmx.yml-D${LOGIN}=true`, `-D${LOGIN}`],
  ["-XX:MaxGCPauseMillis=20-Dzookeeper.snapCount=5", "the first word"],
  ["stray -Xmx1g", "the first word"],
])("%j stops the start, which names %j", (flags, name) => {
  expect(() => load(flags)).toThrow(`${name} among the JVM flags`);
});

test.each([
  `\u2013D${PASSWORD}=s3cr3t`,
  `-D${PASSWORD}= s3cr3t`,
  `-D${PASSWORD}= -s3cr3t`,
  `-D${PASSWORD}=a s3cr3t.java.b=s3cr3t s3cr3t`,
  `-D${PASSWORD}=s3cr3t b`,
  `-Xmx1g-D${PASSWORD}=s3cr3t`,
  `-Dzookeeper.snapCount=5-D${PASSWORD}=s3cr3t`,
  `${PASSWORD}:s3cr3t`,
  `-D${PASSWORD}:s3cr3t`,
  "-Xmx1g-Dssl.keyStore.password=s3cr3t",
  "-XX:+UseG1GC-Dssl.keyStore.password:s3cr3t stray",
])("check and doctor refuse %j without showing the password", async (SERVER_JVMFLAGS) => {
  const file = join(directoryWith({ "zoo.cfg": `dataDir=${directoryWith()}\nclientPort=1\n` }), "zoo.cfg");
  for (const command of ["check", "doctor"]) {
    const { code, out, err } = await runMenagerie([command, file], { variables: { SERVER_JVMFLAGS } });
    expect([code > 0, out + err]).toEqual([true, expect.stringContaining("among the JVM flags")]);
    expect(out + err).not.toContain("s3cr3t");
  }
});

test.each([
  ["-Dssl.keyStore.password:s3cr3t", "-Dssl.keyStore.password"],
  ["-Dzookeeper.DigestAuthenticationProvider.superDigest:super:s3cr3t", "superDigest"],
  ["-XX:+UseG1GC-Dssl.keyStore.password=s3cr3t", "-XX:+UseG1GC-Dssl.keyStore.password"],
])("the notice on the ignored flag %j shows only its name", (flag, name) => {
  const messages = load(flag).notices.map(({ message }) => message);
  expect(messages.join()).toContain(name);
  expect(messages.join()).not.toContain("s3cr3t");
});

test.each([
  "-Xmx1024m -Xms1024m -Dzookeeper.electionPortBindRetry=0 -Dcom.sun.management.jmxremote",
  "-server -verbose:gc -Xloggc:/var/log/zookeeper/gc.log-202701 -XX:+PrintGCDetails -XX:-DisableExplicitGC",
  "-Xlog:gc*:file=/var/log/zk-DC1.log:time:filecount=5 -XX:OnOutOfMemoryError=/bin/restart",
  "-javaagent:/opt/jmx.jar=7070:/etc/zookeeper.yml -agentlib:jdwp=transport=dt_socket,server=y",
  "--add-opens java.base/java.lang=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
  "-javaagent:/agent.jar=-Djava.io.tmpdir=/x -XX:OnError=/bin/dump,-J-Djava.io.tmpdir=/x --disable-@files",
  "-cp lib/* -classpath a:b --enable-preview --illegal-access=permit",
  "-d64 -ea -da:org.apache... -esa -noverify -verbosegc -mx512M -showversion -D",
  "-Dsun.java.command=zk-Dzookeeper.log.dir=/logs @/unreadable/options",
])("%j, with which Java starts, is accepted", (flags) => {
  expect(load(flags).files.dataDir).toMatch(/data$/);
});

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { pathWarning } from "../../../src/config/value-warnings.ts";

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "menagerie-warnings-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

function load(text: string | Uint8Array): { readonly dataDir: string; readonly notices: string[] } {
  const file = join(directory, "zoo.cfg");
  writeFileSync(file, text);
  const { files, notices } = loadConfig(file);
  return { dataDir: files.dataDir, notices: notices.map(({ message }) => message) };
}

describe("a value that is accepted as written, with a warning", () => {
  test.each([
    [
      "dataDir=/data # the disk",
      "/data # the disk",
      'line 1: a comment after a value is part of the value: dataDir is "/data # the disk". Write the comment on a line of its own',
    ],
    [
      "\ndataDir=D:/zookeeper/data",
      resolve("D:/zookeeper/data"),
      `line 2: D:/zookeeper/data is a Windows path: here dataDir is the directory ${resolve("D:/zookeeper/data")}. Write a path that begins with /`,
    ],
    [
      "dataDir=C:\\zookeeper\\data",
      resolve("C:zookeeperdata"),
      'line 1: a backslash begins an escape in this file: dataDir is "C:zookeeperdata". Write C:/zookeeper/data',
    ],
    [
      'dataDir="/data"',
      resolve('"/data"'),
      `line 1: quotes are part of a value: dataDir is the directory ${resolve('"/data"')}. Leave them out`,
    ],
    [
      "dataDir=~/data",
      resolve("~/data"),
      `line 1: ~ and variables are not replaced: dataDir is the directory ${resolve("~/data")}. Write the whole path`,
    ],
    [
      "dataDir=/data\\\nclientPort=2181",
      "/dataclientPort=2181",
      'line 1: a backslash at the end of a line joins the next line to it: dataDir is "/dataclientPort=2181"',
    ],
    [
      "dataDir=/data\u00a0",
      "/data\u00a0",
      'line 1: an invisible character is part of the value: dataDir is "/data\\u00a0". Retype the line',
    ],
  ])("%j", (line, dataDir, reported) => {
    expect(load(`${line}\n`)).toEqual({ dataDir, notices: [reported] });
  });

  test("a password is not shown", () => {
    const { notices } = load("dataDir=/data\nssl.keyStore.password=secret # mine\n");
    expect(notices).toContain(
      "line 2: a comment after a value is part of the value: ssl.keyStore.password includes the comment that follows it. Write the comment on a line of its own",
    );
    expect(notices.join()).not.toContain("secret");
  });

  test.each(["\\ ", "\\\t", "\\", "\\\n  ", " \\ "])("%j after a path is harmless", (end) => {
    expect(load(`clientPort=1\ndataDir=/x${end}`)).toEqual({ dataDir: "/x", notices: [] });
    expect(load(`dataDir=/x${end}\n\nclientPort=1\n`)).toEqual({ dataDir: "/x", notices: [] });
  });

  test.each(["dataDir=/my data", "dataDir=/data#1", "dataDir=/d\\u00e9p\\u00f4t", "dataDir=/a\\\\b"])(
    "%s produces no warning",
    (line) => {
      expect(load(`${line}\n`).notices).toEqual([]);
    },
  );
});

test("a drive letter produces no warning on Windows", () => {
  const setting = { key: "dataDir", value: "D:/data", origin: { kind: "file", file: "zoo.cfg" } } as const;
  expect(pathWarning(setting, true)).toBeUndefined();
});

/** Apache reads ISO-8859-1, so its directory name has two characters for each accented one. */
test("finds a directory that Apache created by misreading a UTF-8 path", () => {
  const written = join(directory, "dépôt");
  const apaches = join(directory, Buffer.from("dépôt").toString("latin1"));
  expect(load(`dataDir=${written}\n`)).toEqual({ dataDir: written, notices: [] });
  mkdirSync(apaches);
  expect(load(`dataDir=${written}\n`)).toEqual({
    dataDir: apaches,
    notices: [expect.stringContaining(`there is no ${written}, but ${apaches}`)],
  });
  mkdirSync(written);
  expect(load(`dataDir=${written}\n`)).toEqual({ dataDir: written, notices: [] });
});

test("warns about a directory name whose encoding was guessed, until the directory exists", () => {
  const written = join(directory, "données");
  const line = Buffer.from(`dataDir=${written}\n`, "latin1");
  const reported = `line 1: its letters are not saved as UTF-8 and are taken for ${written}. If that is wrong, save the file as UTF-8`;
  expect(load(line)).toEqual({ dataDir: written, notices: [reported] });
  mkdirSync(written);
  expect(load(line)).toEqual({ dataDir: written, notices: [] });
});

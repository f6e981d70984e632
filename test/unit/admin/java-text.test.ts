import { execFileSync } from "node:child_process";
import { describe, expect, it, vi } from "vitest";
import { slashedAddress } from "../../../src/admin/four-letter-words/connection-line.ts";
import { javaDate, javaDates } from "../../../src/admin/java-date.ts";
import { javaDouble, roundToFourDigits } from "../../../src/admin/java-number.ts";
import { JAVA_ZONE_NAMES } from "../../../src/admin/java-zone-names.ts";
import { lastOperationName } from "../../../src/admin/last-operation.ts";
import { hostAndPort } from "../../../src/base/hosts.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";

describe("doubles as Java prints them", () => {
  it.each([
    [0, "0.0"],
    [1, "1.0"],
    [2.25, "2.25"],
    [0.001, "0.001"],
    [0.0005, "5.0E-4"],
    [0.00012, "1.2E-4"],
    [9_999_999, "9999999.0"],
    [10_000_000, "1.0E7"],
    [12_345_678.5, "1.23456785E7"],
    [-3, "-3.0"],
    [Number.NaN, "NaN"],
  ])("%d is %s", (value, text) => {
    expect(javaDouble(value)).toBe(text);
  });

  it.each([
    [1 / 3, 0.3333],
    [2 / 3, 0.6667],
    [0.00005, 0.0001],
    [78, 78],
  ])("%d is rounded to %d", (value, rounded) => {
    expect(roundToFourDigits(value)).toBe(rounded);
  });
});

describe("dates as Java prints them", () => {
  it("have Java's field order and two digits per field", () => {
    expect(javaDate(Date.UTC(2026, 0, 2, 3, 4, 5))).toMatch(
      /^(Thu|Fri|Sat) Jan 0[1-3] \d\d:\d\d:05 [A-Za-z0-9:+-]+ 2026$/,
    );
    expect(javaDates("America/Los_Angeles")(Date.UTC(2026, 8, 2, 7, 4, 5))).toBe(
      "Wed Sep 02 00:04:05 PDT 2026",
    );
  });

  it.each([
    ["UTC", "UTC", "UTC"],
    // Node treats these as UTC and Europe/Brussels.
    ["GMT", "GMT", "GMT"],
    ["MET", "MET", "MEST"],
    ["Europe/London", "GMT", "BST"],
    ["Europe/Dublin", "GMT", "IST"],
    ["Europe/Lisbon", "WET", "WEST"],
    ["Europe/Madrid", "CET", "CEST"],
    ["Europe/Paris", "CET", "CEST"],
    ["Europe/Berlin", "CET", "CEST"],
    ["Europe/Rome", "CET", "CEST"],
    ["Europe/Stockholm", "CET", "CEST"],
    ["Europe/Warsaw", "CET", "CEST"],
    ["Europe/Athens", "EET", "EEST"],
    ["Europe/Helsinki", "EET", "EEST"],
    ["Europe/Kyiv", "EET", "EEST"],
    ["Europe/Istanbul", "TRT", "TRT"],
    ["Europe/Moscow", "MSK", "MSK"],
    ["Africa/Cairo", "EET", "EEST"],
    ["Africa/Lagos", "WAT", "WAT"],
    ["Africa/Nairobi", "EAT", "EAT"],
    ["Africa/Johannesburg", "SAST", "SAST"],
    ["Asia/Jerusalem", "IST", "IDT"],
    ["Asia/Dubai", "GST", "GST"],
    ["Asia/Tehran", "IRST", "IRST"],
    ["Asia/Karachi", "PKT", "PKT"],
    ["Asia/Kolkata", "IST", "IST"],
    ["Asia/Kathmandu", "NPT", "NPT"],
    ["Asia/Dhaka", "BDT", "BDT"],
    ["Asia/Bangkok", "ICT", "ICT"],
    ["Asia/Jakarta", "WIB", "WIB"],
    ["Asia/Singapore", "SGT", "SGT"],
    ["Asia/Hong_Kong", "HKT", "HKT"],
    ["Asia/Shanghai", "CST", "CST"],
    ["Asia/Taipei", "CST", "CST"],
    ["Asia/Manila", "PST", "PST"],
    ["Asia/Seoul", "KST", "KST"],
    ["Asia/Tokyo", "JST", "JST"],
    ["Australia/Perth", "AWST", "AWST"],
    ["Australia/Brisbane", "AEST", "AEST"],
    ["Australia/Sydney", "AEDT", "AEST"],
    ["Pacific/Auckland", "NZDT", "NZST"],
    ["America/St_Johns", "NST", "NDT"],
    ["America/Halifax", "AST", "ADT"],
    ["America/New_York", "EST", "EDT"],
    ["America/Chicago", "CST", "CDT"],
    ["America/Denver", "MST", "MDT"],
    ["America/Phoenix", "MST", "MST"],
    ["America/Los_Angeles", "PST", "PDT"],
    ["America/Anchorage", "AKST", "AKDT"],
    ["Pacific/Honolulu", "HST", "HST"],
    ["America/Mexico_City", "CST", "CST"],
    ["America/Bogota", "COT", "COT"],
    ["America/Sao_Paulo", "BRT", "BRT"],
    ["America/Argentina/Buenos_Aires", "ART", "ART"],
    ["America/Santiago", "CLST", "CLT"],
    ["Asia/Tashkent", "UZT", "UZT"],
    // Java has no names for these.
    ["Asia/Tomsk", "GMT+07:00", "GMT+07:00"],
    ["Etc/GMT+3", "GMT-03:00", "GMT-03:00"],
  ])("the zone %s is %s in January and %s in July, as in Java 17", (zone, january, july) => {
    const print = javaDates(zone);
    const names = [0, 6].map((month) => print(Date.UTC(2026, month, 15, 12)).split(" ")[4]);
    expect(names).toEqual([january, july]);
  });

  it.each(["GMT", "MET"])("the local zone keeps the name %s that TZ gives it", (zone) => {
    vi.stubEnv("TZ", zone);
    try {
      expect(javaDates()(Date.UTC(2026, 0, 15, 12)).split(" ")[4]).toBe(zone);
    } finally {
      vi.unstubAllEnvs();
    }
  });

  it("a server without a time zone is in UTC", () => {
    const program = "console.log(Intl.DateTimeFormat().resolvedOptions().timeZone)";
    const env = { ...process.env, TZ: "" };
    const zone = execFileSync(process.execPath, ["-e", program], { env, encoding: "utf8" }).trim();
    expect(JAVA_ZONE_NAMES["UTC UTC"]?.split(/\s+/)).toContain(zone);
  });
});

describe("addresses", () => {
  it("have brackets around IPv6 only", () => {
    expect(hostAndPort("127.0.0.1", 2181)).toBe("127.0.0.1:2181");
    expect(hostAndPort("0:0:0:0:0:0:0:1", 2181)).toBe("[0:0:0:0:0:0:0:1]:2181");
    expect(slashedAddress("127.0.0.1", 1)).toBe("/127.0.0.1:1");
  });
});

describe("names of last operations", () => {
  it("exist for every request that counts as one", () => {
    const none = ["notification", "auth", "sasl", "error"];
    for (const [name, code] of Object.entries(OpCode)) {
      if (none.includes(name)) expect(lastOperationName(code), name).toBe("NA");
      else expect(lastOperationName(code), name).toMatch(/^[A-Z0-9]{4}(CN)?$/);
    }
    expect(lastOperationName(null)).toBeNull();
    expect(lastOperationName(OpCode.getChildren2)).toBe("GETC");
  });
});

it.each([
  ["Australia/Lord_Howe", ["2020-01-15", "2020-07-15"], ["LHDT", "LHST"]],
  ["Asia/Pyongyang", ["2016-07-15", "2020-07-15"], ["KST", "KST"]],
  ["NZ", ["2022-01-15", "2022-07-15"], ["NZDT", "NZST"]],
])("the zone %s is named anew for each of %j", (zone, days, names) => {
  const print = javaDates(zone);
  expect(days.map((day) => print(Date.parse(day)).split(" ")[4])).toEqual(names);
});

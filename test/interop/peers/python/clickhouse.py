"""ClickHouse's own ZooKeeper client, inside chdb: creates, fills and drops tables, and prints what it reads.

Arguments: the port of a server on 127.0.0.1, and an empty directory.
"""

import importlib.util
import os
import sys

# ClickHouse must contact nothing but the server under test: no cloud metadata service, and no crash collector.
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
PORT, DIRECTORY = int(sys.argv[1]), sys.argv[2]
CONFIG = os.path.join(DIRECTORY, "config.xml")
with open(CONFIG, "w") as config:
    config.write(f"""<clickhouse>
  <send_crash_reports><enabled>false</enabled><send_logical_errors>false</send_logical_errors></send_crash_reports>
  <placement><use_imds>false</use_imds></placement>
  <zookeeper>
    <node><host>127.0.0.1</host><port>{PORT}</port></node>
    <availability_zone_autodetect>false</availability_zone_autodetect>
    <session_timeout_ms>30000</session_timeout_ms>
    <operation_timeout_ms>30000</operation_timeout_ms>
  </zookeeper>
  <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
</clickhouse>""")

# `import chdb` would start the engine once without this configuration, so only its native module is loaded.
spec = importlib.util.find_spec("chdb")
sys.modules["chdb"] = importlib.util.module_from_spec(spec)
os.chdir(spec.submodule_search_locations[0])
engine = importlib.import_module("chdb._chdb")
os.chdir(DIRECTORY)
connection = engine.connect(f"file:{DIRECTORY}/data?config-file={CONFIG}")


def run(sql):
    return connection.query(sql, "CSV").bytes().decode().split()


run("CREATE DATABASE d")
run("CREATE TABLE d.map (k String, v UInt32) ENGINE = KeeperMap('/map') PRIMARY KEY k")
run("INSERT INTO d.map SELECT toString(number), number FROM numbers(200)")
print("rows", *run("SELECT count(), sum(v) FROM d.map"))
# The missing key makes one read of a multiRead fail, which only Keeper's form of the reply survives.
print("found", *run("SELECT v FROM d.map WHERE k IN ('7', 'missing', '9') ORDER BY v"))
run("CREATE TABLE d.r (n UInt32) ENGINE = ReplicatedMergeTree('/clickhouse/tables/r', 'one') ORDER BY n")
print("replicas", *run("SELECT replica_name, total_replicas FROM system.replicas"))
run("DROP TABLE d.r SYNC")
run("DROP TABLE d.map SYNC")
connection.close()
print("done")

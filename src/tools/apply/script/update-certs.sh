#!/bin/sh
# Sends hosts their certificates and revocation lists. Prefer menagerie apply, which rewrites this file.
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || { echo "Usage: sh $0 HOST..." >&2; exit 2; }
for host; do
  folder=./$(echo "$host" | tr : -)
  [ -f "$folder/tls/crl.pem" ] || { echo "$PWD has no files for $host. Use the name that init was given." >&2; exit 1; }
  tar -cf - -C "$folder" install.sh tls quorum-tls |
    ssh "$host" 'rm -rf zookeeper-certs && mkdir -m 700 zookeeper-certs && tar -xf - -C zookeeper-certs'
  ssh -t "$host" 'sudo sh zookeeper-certs/install.sh update-certs; code=$?; rm -r zookeeper-certs; exit $code'
done

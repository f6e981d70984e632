#!/usr/bin/env bash
# Installs the programs, and runs its arguments in new namespaces: a network with only loopback, a hosts file as the
# only source of names, and processes that all end with the command. It needs root.
set -o errexit -o pipefail

KUBERNETES_BIN=$(node test/interop/peers/kubernetes.mjs control-plane | tail -1)
S3_PEERS=$(node test/interop/peers/s3.mjs | tail -1)
IMAGE_NODE=$(node --input-type=module --eval '
  import { installNode, RECOMMENDED_NODE } from "./scripts/install-cached.mjs";
  console.log(installNode(RECOMMENDED_NODE));')
CLUSTER_ETC=$PWD/.cache/kubernetes/etc
export KUBERNETES_BIN S3_PEERS IMAGE_NODE CLUSTER_ETC

mkdir -p "$CLUSTER_ETC"
echo "127.0.0.1 localhost" >"$CLUSTER_ETC/hosts"
printf '%s\n' "passwd: files" "group: files" "hosts: files" >"$CLUSTER_ETC/nsswitch.conf"
chmod 644 "$CLUSTER_ETC"/*

# The shell stays as process 1, and reaps orphans.
exec unshare --net --mount --pid --fork --kill-child --mount-proc bash -ec '
  ip link set lo up
  for file in hosts nsswitch.conf; do mount --bind "$CLUSTER_ETC/$file" "/etc/$file"; done
  "$@"
  exit' - "$@"

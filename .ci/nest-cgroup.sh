#!/usr/bin/env bash
# Lets the tests create cgroups with memory limits in a privileged container. Under version 2, a container's cgroup can
# pass the memory controller to its children only while it has no processes, so this moves them all into one child.

set -eu
cd /sys/fs/cgroup
# Only a container has this file here. Version 1 and a machine's root cgroup need no change.
[[ -f memory.max ]] || exit 0
mkdir -p processes
mapfile -t pids < cgroup.procs
for pid in "${pids[@]}"; do
  # A process may have ended since it was listed.
  echo "$pid" > processes/cgroup.procs || [[ ! -e /proc/$pid ]]
done
echo +memory > cgroup.subtree_control

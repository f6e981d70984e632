#!/bin/bash
# An operator's machine and the hosts zk1 to zk99, in namespaces that reach no other network. The hosts have a real sshd
# and sudo, the built package in /opt/menagerie, and the share /mnt/shared. A script stands in for systemd. Needs root.
# DIR/exchange is readable everywhere as /mnt/exchange.
#
#   site.sh DIR up                 creates the site
#   site.sh DIR boot HOST...       starts hosts, which are new unless they were only switched off
#   site.sh DIR off HOST...        cuts their power
#   site.sh DIR destroy HOST...    also deletes their disks
#   site.sh DIR operator [LINE]    runs a shell as the user "ops", whose password for sudo is s3cr3t
#   site.sh DIR root HOST LINE     runs a shell on a host
#   site.sh DIR down               ends all processes, and deletes DIR
set -eu
umask 022
self=$(realpath "$0") dir=$(realpath -m "$1") verb=$2
shift 2
inside=/mnt/site/site.sh
path=/opt/menagerie/bin:/opt/stand-ins:/usr/sbin:/usr/bin:/sbin:/bin

# Starts the first process of new namespaces, and waits until it is ready.
launch() {
  local folder=$1
  shift
  rm -f "$folder/ready"
  setsid unshare --mount --net --uts --pid --mount-proc --kill-child bash "$@" >"$folder/log" 2>&1 </dev/null &
  until [ -e "$folder/ready" ]; do kill -0 $! || { cat "$folder/log" >&2; exit 1; }; sleep 0.05; done
  pgrep -P $! >"$folder/pid"
}
idle() { touch "$1/ready"; while true; do sleep 3600 & wait; done; }
enter() { nsenter --target "$(cat "$1/pid")" --mount --net --uts --pid env -i PATH=$path TERM="${TERM:-dumb}" "${@:2}"; }
halt() {
  [ -e "$1/pid" ] || return 0
  kill -KILL "$(cat "$1/pid")"
  while kill -0 "$(cat "$1/pid")" 2>/dev/null; do sleep 0.05; done
  rm "$1/pid"
}
program() { { echo '#!/bin/sh'; cat; } >"$1"; chmod 755 "$1"; }

case $verb in
  up) mkdir -p "$dir"; launch "$dir" "$self" "$dir" init-site "$(realpath "${NODE:-$(command -v node)}")" ;;
  down) halt "$dir"; rm -r "$dir" ;;
  boot | off | destroy) for host; do enter "$dir" bash $inside /mnt/site "$verb-host" "$host"; done ;;
  root) enter "$dir" bash $inside /mnt/site enter-host "$@" ;;
  operator) enter "$dir" setpriv --reuid ops --regid ops --init-groups env -C /home/ops HOME=/home/ops bash --norc ${1:+-c "$1"} ;;

  init-site)
    cd "$dir"
    mkdir -p mnt exchange
    mount -t tmpfs -o mode=755 site mnt
    mkdir -p mnt/{shared,exchange,site/{home,opt/{stand-ins,menagerie/{bin,lib/node_modules}}}}
    cp "$self" mnt/site/
    cp -a /etc mnt/site/etc
    touch mnt/site/opt/stand-ins/node
    mount --bind "$1" mnt/site/opt/stand-ins/node
    cp -r "$(dirname "$self")"/../../../{bin,dist,package.json} mnt/site/opt/menagerie/lib
    mount --bind -o ro "$(dirname "$self")/../../../node_modules" mnt/site/opt/menagerie/lib/node_modules
    mount --bind -o ro exchange mnt/exchange
    mount --rbind mnt /mnt
    for folder in etc home opt; do mount --rbind /mnt/site/$folder /$folder; done
    for folder in /run /var/log /tmp; do mount -t tmpfs site $folder; done
    PATH=$path
    node -p 'Object.entries(require("/opt/menagerie/lib/package.json").bin).join("\n")' |
      while IFS=, read -r name file; do ln -s "../lib/$file" "/opt/menagerie/bin/$name"; done
    program /opt/stand-ins/journalctl <<<'tail -n 8 /var/log/zookeeper'
    program /opt/stand-ins/systemd-notify <<'END'
if [ "$1" = --version ]; then echo systemd 252; else echo "$@" >"$NOTIFY_SOCKET"; fi
END
    program /opt/stand-ins/systemctl <<'END'
runs() { [ -e /run/zookeeper.pid ] && kill -0 "$(cat /run/zookeeper.pid)" 2>/dev/null; }
setting() { sed -n "s/^$1=//p" /etc/systemd/system/zookeeper.service | tail -n 1; }
case "$*" in
  stop*) ! runs || kill "$(cat /run/zookeeper.pid)"; while runs; do sleep 0.05; done ;;
  restart*) "$0" stop; exec "$0" start ;;
  show-environment) echo PATH=/opt/stand-ins:/usr/sbin:/usr/bin:/sbin:/bin ;;
  is-active*) runs ;;
  start* | "enable --now"*)
    runs && exit
    cd / && umask 022 && echo start >>/var/log/starts
    install -m 666 /dev/null /run/notify
    setsid env --default-signal NOTIFY_SOCKET=/run/notify setpriv --reuid "$(setting User)" --regid "$(setting User)" --init-groups \
      $(setting ExecStart) >>/var/log/zookeeper 2>&1 </dev/null &
    echo $! >/run/zookeeper.pid
    until grep -q -e --ready /run/notify; do runs || { echo "Job for zookeeper.service failed." >&2; exit 1; }; sleep 0.1; done ;;
esac
END
    rm -rf /etc/zookeeper /etc/hosts /etc/resolv.conf /etc/ssh/* /etc/fstab
    sed -i /^zookeeper:/d /etc/{passwd,shadow,group,gshadow}
    { echo 127.0.0.1 localhost; for n in $(seq 99); do echo "192.0.2.$n zk$n"; done; } >/etc/hosts
    useradd --create-home --shell /bin/bash ops
    chpasswd --crypt-method SHA256 <<<ops:s3cr3t
    printf '%s\n' "Defaults secure_path=$path" 'root ALL=(ALL) ALL' 'ops ALL=(ALL) ALL' >/etc/sudoers
    ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/key
    echo "zk* $(cat /etc/ssh/key.pub)" >/etc/ssh/ssh_known_hosts
    printf '%s\n' 'HostKey /etc/ssh/key' 'AuthorizedKeysFile /etc/ssh/ops.pub' 'KexAlgorithms curve25519-sha256' \
      'Subsystem sftp internal-sftp' >/etc/ssh/sshd_config
    setpriv --reuid ops --regid ops --init-groups sh -c 'mkdir ~ops/.ssh && ssh-keygen -q -t ed25519 -N "" -f ~ops/.ssh/id_ed25519'
    cp ~ops/.ssh/id_ed25519.pub /etc/ssh/ops.pub
    ip link set lo up
    ip link add name lan address 02:00:00:00:01:00 up type bridge
    ip address add 192.0.2.254/24 dev lan
    idle . ;;
  init-host)
    hostname "$1"
    for folder in etc home var/lib var/log var/backups srv; do mkdir -p "$dir/$1/$folder"; mount --bind "$dir/$1/$folder" /$folder; done
    for folder in /run /tmp; do mount -t tmpfs host $folder; done
    mkdir -p /run/sshd
    install -d -o ops /home/ops
    ip link set lo up
    /usr/sbin/sshd
    idle "$dir/$1" ;;
  boot-host)
    [ -d "$dir/$1" ] || { mkdir "$dir/$1"; cp -a /etc "$dir/$1/"; }
    launch "$dir/$1" "$self" "$dir" init-host "$1"
    ip link add name "$1" master lan up type veth peer name eth0 address "$(printf 02:00:00:00:00:%02x "${1#zk}")" netns "$(cat "$dir/$1/pid")"
    enter "$dir/$1" sh -ec "ip address add 192.0.2.${1#zk}/24 dev eth0; ip link set eth0 up
      [ ! -e /etc/systemd/system/zookeeper.service ] || systemctl start zookeeper || true"
    ip neighbour flush dev lan ;;
  off-host | destroy-host)
    [ ! -e "$dir/$1/pid" ] || ip link delete "$1"
    halt "$dir/$1"
    [ "$verb" = off-host ] || rm -r "${dir:?}/$1" ;;
  enter-host) enter "$dir/$1" bash --norc -c "$2" ;;
  *) sed -n '2,12p' "$self" >&2; exit 2 ;;
esac

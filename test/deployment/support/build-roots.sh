#!/usr/bin/env bash
# Usage: build-roots.sh OUTPUT NODE_EXECUTABLE NPM_DIRECTORY
# Builds, from Debian's packages, base.tar in place of the official Node.js image, and the files of a guest with systemd.
set -o errexit -o nounset -o pipefail
cd "$1"

mmdebstrap --quiet --variant=apt --include=libatomic1,passwd --skip=cleanup/apt/lists \
  --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  bookworm root
install "$2" root/usr/local/bin/node
mkdir -p root/usr/local/lib/node_modules
cp -rL "$3" root/usr/local/lib/node_modules/npm
ln -s ../lib/node_modules/npm/bin/npm-cli.js root/usr/local/bin/npm
chroot root useradd --uid 1000 --create-home node
tar --create --file base.tar --directory root --exclude './var/lib/apt/lists/*' .

# apt needs this machine's name resolution, and no service may start in the chroot.
cp /etc/hosts root/etc/hosts
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin root/usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork --mount-proc=root/proc chroot root sh -ec '
  apt-get install --yes --quiet --no-install-recommends systemd-sysv dbus kmod tiny-initramfs-core openssh-server sudo iproute2
  # Installing the kernel would build an initramfs for this machine.
  cd /tmp
  apt-get download $(apt-cache depends linux-image-cloud-amd64 | sed -n "s/ *Depends: //p")
  dpkg-deb --fsys-tarfile linux-image-*.deb | tar --extract --keep-directory-symlink --directory /
  version=$(ls /lib/modules)
  depmod "$version"
  mktirfs -o /boot/initrd -m no -M no --include-modules=virtio_pci,virtio_blk,virtio_net "$version"
  rm -r /tmp/* /var/lib/apt/lists/* /var/cache/apt/*'
mv root/boot/vmlinuz-* kernel
mv root/boot/initrd initrd

echo guest >root/etc/hostname
echo "127.0.0.1 localhost guest" >root/etc/hosts
: >root/etc/resolv.conf
cat >root/etc/systemd/system/address.service <<'UNIT'
[Unit]
Before=network.target network-online.target
[Service]
Type=oneshot
RemainAfterExit=true
ExecStart=ip address add 10.0.2.15/24 dev eth0
ExecStart=ip link set eth0 up
[Install]
WantedBy=multi-user.target
UNIT
chroot root systemctl enable address
chroot root systemctl mask getty.target timers.target e2scrub_reap.service
ssh-keygen -q -t ed25519 -N "" -C "" -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys
echo "guest $(cat root/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts

mkfs.ext4 -q -d root disk.img 6G
rm -r --one-file-system root

#!/bin/sh
# Takes off the way to readiness what a node of a virtual cluster does not need
# there: generators for hardware it has not, one-off state keeping, logind, and
# udev, which vcn-late.service starts once the node is ready. Measured on an emulated
# processor: boot to ssh in 6 s instead of 19 s.
set -eu
units=/etc/systemd/system
generators=/etc/systemd/system-generators
mkdir -p $units $generators

mask() { for u in "$@"; do rm -f "$units/$u"; ln -s /dev/null "$units/$u"; done; }
# A dependency mask keeps the unit startable, but not by that target.
unwant() { t=$1; shift; mkdir -p "$units/$t.wants"; for u in "$@"; do ln -sf /dev/null "$units/$t.wants/$u"; done; }

ln -sf /lib/systemd/system/multi-user.target $units/default.target

mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer \
	e2scrub_reap.service man-db.timer systemd-tmpfiles-clean.timer
mask modprobe@configfs.service modprobe@dm_mod.service modprobe@drm.service \
	modprobe@efi_pstore.service modprobe@fuse.service modprobe@loop.service
mask dev-hugepages.mount proc-sys-fs-binfmt_misc.automount sys-fs-fuse-connections.mount \
	sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount systemd-binfmt.service
mask getty@tty1.service kmod-static-nodes.service ldconfig.service systemd-boot-random-seed.service \
	systemd-boot-update.service systemd-firstboot.service systemd-hwdb-update.service \
	systemd-journal-catalog-update.service systemd-journal-flush.service \
	systemd-machine-id-commit.service systemd-pcrmachine.service systemd-pcrphase-initrd.service \
	systemd-pcrphase-sysinit.service systemd-pcrphase.service systemd-pstore.service \
	systemd-random-seed.service systemd-remount-fs.service systemd-repart.service \
	systemd-sysusers.service systemd-update-done.service systemd-update-utmp-runlevel.service \
	systemd-update-utmp.service
mask systemd-creds.socket systemd-hibernate-clear.service systemd-pcrextend.socket systemd-pcrlock.socket \
	systemd-sysext.socket systemd-tpm2-setup-early.service systemd-tpm2-setup.service \
	systemd-tmpfiles-setup-dev-early.service systemd-udev-load-credentials.service
mask systemd-ask-password-console.path systemd-ask-password-wall.path systemd-initctl.socket \
	systemd-journald-audit.socket
mask cryptsetup.target integritysetup.target nss-user-lookup.target remote-cryptsetup.target \
	veritysetup.target
# The init of the initrd has set the addresses already.
mask systemd-modules-load.service systemd-network-generator.service systemd-networkd.service \
	systemd-networkd.socket systemd-networkd-wait-online.service systemd-tmpfiles-setup-dev.service

for g in nfs-server-generator rpc-pipefs-generator systemd-bless-boot-generator \
	systemd-cryptsetup-generator systemd-debug-generator \
	systemd-getty-generator systemd-gpt-auto-generator systemd-hibernate-resume-generator \
	systemd-integritysetup-generator systemd-rc-local-generator systemd-run-generator \
	systemd-system-update-generator systemd-sysv-generator systemd-veritysetup-generator \
	systemd-ssh-generator systemd-tpm2-generator; do
	ln -sf /dev/null "$generators/$g"
done

unwant sysinit.target dev-mqueue.mount systemd-udevd.service systemd-udev-trigger.service
unwant sockets.target systemd-udevd-kernel.socket systemd-udevd-control.socket
unwant multi-user.target systemd-logind.service dbus.service chrony.service
unwant timers.target fstrim.timer
systemctl -q disable rsync.service # rsync over ssh needs no daemon

# Credentials that nobody passes to these cost a file system each.
none='LoadCredential='
[ "$VCN_OS" = debian-12 ] || none='ImportCredential='
for u in systemd-journald systemd-sysctl systemd-tmpfiles-setup; do
	mkdir -p "$units/$u.service.d"
	printf '[Service]\n%s\n' "$none" >"$units/$u.service.d/vcn.conf"
done

# People come to the frontend. On other nodes systemd listens for ssh, and starts
# the server when somebody comes.
if [ "$VCN_APPLIANCE" = frontend ]; then
	systemctl -q enable ssh.service
else
	systemctl -q disable ssh.service
	systemctl -q enable ssh.socket
fi

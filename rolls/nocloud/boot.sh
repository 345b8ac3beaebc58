# cloud-init runs this at each boot, before sshd starts and before the owner's user data is applied.
# The lines above it describe the cluster. It needs only what every cloud image has.
set -u
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
export PATH LC_ALL
umask 022

say() { echo "<2>vcn: $*" >/dev/kmsg; }

names() {
	touch /etc/hosts
	sed -i '/ # vcn$/d' /etc/hosts
	printf %s "$hosts" >>/etc/hosts
	touch /etc/ssh/ssh_known_hosts
	sed -i '/ # vcn$/d' /etc/ssh/ssh_known_hosts
	printf %s "$known_hosts" >>/etc/ssh/ssh_known_hosts
}

# account NAME NUMBER ROLE KEYS PRIVATE-KEY. Root writes nothing into a home, where links may lead anywhere.
account() {
	if ! id "$1" >/dev/null 2>&1; then
		# The image may have given the number to an account of its own.
		useradd -m -p '*' -s "$shell" -u "$2" "$1" || useradd -m -p '*' -s "$shell" "$1" || return
	elif [ -e "/var/lib/vcn/gone/$1" ]; then
		usermod -e '' "$1" && rm "/var/lib/vcn/gone/$1" || return
	fi
	printf %s "$4" >"/etc/ssh/authorized_keys.d/$1"
	(umask 077 && printf %s "$5" >"/etc/vcn/keys/$1") && chown "$1" "/etc/vcn/keys/$1" || return
	[ "$3" != admin ] || echo "$1 ALL=(ALL:ALL) NOPASSWD: ALL" >>/etc/sudoers.d/vcn
}

# gone NAME ends an account. Its home stays, and may have keys.
gone() {
	[ -e "/etc/ssh/authorized_keys.d/$1" ] || return 0
	usermod -e 1 "$1" && : >"/var/lib/vcn/gone/$1" && rm -f "/etc/ssh/authorized_keys.d/$1" "/etc/vcn/keys/$1"
}

accounts() {
	shell=/bin/sh
	[ ! -x /bin/bash ] || shell=/bin/bash
	mkdir -p /etc/ssh/authorized_keys.d /etc/ssh/ssh_config.d /etc/sudoers.d /etc/vcn/keys /var/lib/vcn/gone
	# The first value counts, and not every sshd reads sshd_config.d.
	grep -q /etc/ssh/authorized_keys.d /etc/ssh/sshd_config ||
		sed -i '1i AuthorizedKeysFile .ssh/authorized_keys /etc/ssh/authorized_keys.d/%u' /etc/ssh/sshd_config
	printf 'IdentityFile %s\n' '~/.ssh/id_ed25519' '~/.ssh/id_ecdsa' '~/.ssh/id_rsa' '/etc/vcn/keys/%u' >/etc/ssh/ssh_config.d/vcn.conf
	: >/etc/sudoers.d/vcn
	chmod 440 /etc/sudoers.d/vcn
	each_account
}

# console gives root on the serial port to whoever may open the console at vcn's API. Nobody has a password.
console() {
	set -- /etc/systemd/system/serial-getty@ttyS0.service.d
	[ -d /run/systemd/system ] && [ ! -d "$1" ] || return 0
	mkdir -p "$1"
	printf '%s\n' '[Service]' ExecStart= \
		"ExecStart=-/sbin/agetty --autologin root --login-pause -o '-p -f -- \\\\u' --keep-baud 115200,57600,38400,9600 %I xterm-256color" >"$1/vcn.conf"
	systemctl daemon-reload
}

with_nft() {
	nft -f - <<RULES
table inet vcn
delete table inet vcn
table inet vcn {
	chain input {
		type filter hook input priority 0; policy accept;
		iifname "$1" jump public
	}
	chain public {
		ct state established,related accept
		ct state invalid drop
		meta l4proto { icmp, ipv6-icmp } accept
$(for p in $ports; do echo "		${p%/*} dport ${p#*/} accept"; done)
		drop
	}
	chain forward {
		type filter hook forward priority 0; policy accept;
		ct state established,related accept
		iifname "$1" drop
	}
	chain postrouting {
		type nat hook postrouting priority 100;
		oifname "$1" masquerade
	}
}
RULES
}

with_iptables() {
	for tool in iptables:icmp ip6tables:ipv6-icmp; do
		[ "$tool" = iptables:icmp ] || [ -e /proc/net/if_inet6 ] || continue
		"${tool%:*}-restore" --noflush <<RULES || return
*filter
:vcn - [0:0]
-A vcn -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
-A vcn -m conntrack --ctstate INVALID -j DROP
-A vcn -p ${tool#*:} -j ACCEPT
$(for p in $ports; do echo "-A vcn -p ${p%/*} --dport $(echo "${p#*/}" | tr - :) -j ACCEPT"; done)
-A vcn -j DROP
-I INPUT -i $1 -j vcn
-I FORWARD -i $1 -m conntrack ! --ctstate ESTABLISHED,RELATED -j DROP
COMMIT
RULES
	done
	iptables -t nat -A POSTROUTING -o "$1" -j MASQUERADE
}

# gateway closes the frontend's public card, and then makes the frontend its workers' way out.
gateway() {
	[ -n "$public_mac" ] && [ ! -e /run/vcn/gateway ] || return 0
	card=$(grep -lx "$public_mac" /sys/class/net/*/address) || return
	card=${card%/address} card=${card##*/}
	if command -v nft >/dev/null; then
		with_nft "$card" || return
	elif command -v iptables >/dev/null; then
		with_iptables "$card" || return
	else
		say "this image has neither nft nor iptables: every port of the frontend is open, and workers have no way out"
		return 0
	fi
	echo 1 >/proc/sys/net/ipv4/ip_forward && : >/run/vcn/gateway
}

# make_ext4 DEVICE leaves orphan_file out, because the next cluster's e2fsprogs may be older than 1.47. Such a
# mke2fs refuses the very name.
make_ext4() {
	set -- -q -F -t ext4 -m 1 -E nodiscard "$1"
	mke2fs -O ^orphan_file "$@" 2>/dev/null || mke2fs "$@"
}

# check_ext4 DEVICE PATH checks a file system, or says why it cannot be mounted.
check_ext4() {
	said=$(e2fsck -p "$1" 2>&1)
	case $?,$said in
	[0-3],*) return 0 ;;
	*FEATURE_C12*) echo "this image's e2fsck is too old for $2: in a cluster of Debian, unmount the volume and run: sudo tune2fs -O ^orphan_file DEVICE" ;;
	*"unsupported feature"*) echo "this image's e2fsck is too old for $2: sudo e2fsck $1 names the features" ;;
	*) echo "the file system for $2 cannot be checked, or is damaged: sudo e2fsck $1" ;;
	esac
	return 1
}

# volume SERIAL PATH mounts a data volume. A blank disk gets a file system, once. Any other content is left as it is.
volume() {
	dev=$(grep -lx "$1" /sys/block/vd*/serial) || { echo "this node has no disk with the serial number $1"; return 1; }
	dev=${dev%/serial} dev=/dev/${dev##*/} begun=/var/lib/vcn/formatting-$1
	! grep -qF "$dev $2 " /proc/self/mounts || return 0
	if [ -e "$begun" ] && ! blkid -p "$dev" >/dev/null ||
		[ "$(head -c 16777216 "$dev" | cksum)" = "$(head -c 16777216 /dev/zero | cksum)" ]; then
		: >"$begun" && sync && make_ext4 "$dev" || return
	fi
	type=$(blkid -p -o value -s TYPE "$dev")
	[ "$type" = ext4 ] || { echo "there is ${type:-something} on $dev, where ext4 or nothing is wanted, and it is left as it is"; return 1; }
	check_ext4 "$dev" "$2" || return
	mkdir -p "$2" && mount -t ext4 -o noatime,errors=remount-ro "$dev" "$2" || return
	# A new volume is like /tmp: everybody may work there, and nobody removes what is another's.
	[ ! -e "$begun" ] || { chmod 1777 "$2" && rm "$begun" && sync; }
	resize2fs "$dev" >/dev/null 2>&1 || say "$2 could not be grown to the size of its disk"
}

# frontend waits some minutes for the frontend at a worker's first boot: the user data may need the way out.
frontend() {
	[ -z "$public_mac" ] && [ ! -e /var/lib/vcn/booted ] && command -v ssh-keyscan >/dev/null || return 0
	end=$(($(date +%s) + 300))
	until [ -n "$(ssh-keyscan -T 2 -t ed25519 frontend 2>/dev/null)" ] || [ "$(date +%s)" -gt $end ]; do sleep 2; done
}

# ready tries again what has failed, waits for the end of cloud-init, and then holds the port open that the host watches.
ready() {
	for step in $(cat /run/vcn/failed); do
		until out=$($step 2>&1); do
			say "waiting for $step: $(printf %s "$out" | tail -n 1)"
			sleep 10
		done
	done
	until [ -e /run/cloud-init/result.json ]; do sleep 1; done
	gateway # the user data may have installed nft
	grep -q '"errors": \[\]' /run/cloud-init/result.json || say "cloud-init has ended with errors: sudo cloud-init status --long"
	: >/var/lib/vcn/booted
	port=$(grep -lx "$ready_port" /sys/class/virtio-ports/*/name) || { say "waiting for a driver: this kernel has no virtio_console"; exit 1; }
	port=${port%/name}
	say "ready $node"
	exec sleep 2147483647 <"/dev/${port##*/}"
}

[ "${1-}" != ready ] || ready
mkdir -p /run/vcn /var/lib/vcn
: >/run/vcn/failed
for step in gateway names accounts volumes console frontend; do
	$step || echo $step >>/run/vcn/failed
done
(umask 077 && cat "$0" >/run/vcn/boot)
if [ -d /run/systemd/system ]; then
	systemd-run --no-block --unit vcn-ready /bin/sh /run/vcn/boot ready
else
	setsid /bin/sh /run/vcn/boot ready </dev/null >/dev/null 2>&1 &
fi

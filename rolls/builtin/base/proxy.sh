#!/bin/sh
# Gives each session the variables in /etc/vcn/proxy. /etc/environment stays free for other rolls.
set -eu
for stack in common-session common-session-noninteractive; do
	echo 'session optional pam_env.so envfile=/etc/vcn/proxy' >>"/etc/pam.d/$stack"
done

cat >/etc/profile.d/vcn-proxy.sh <<'END'
# Some schedulers start a login shell without PAM.
if [ -z "${http_proxy+set}" ] && [ -r /etc/vcn/proxy ]; then
	set -a
	. /etc/vcn/proxy
	set +a
fi
END

#!/bin/sh
# Gives the sessions of each account the umask 002, so that colleagues can write its new files in a directory of their
# group. Other new files belong to the account's own group, which has no other member.
#
# A default ACL would do the same, but it would also override a stricter umask that somebody has chosen.
set -eu
for stack in common-session common-session-noninteractive; do
	echo 'session optional pam_umask.so usergroups' >>"/etc/pam.d/$stack"
done

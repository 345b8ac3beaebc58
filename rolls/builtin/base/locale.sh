#!/bin/sh
# Logins get the node's locale. A client's LANG and LC_* mostly name a locale that the node lacks,
# such as a Mac's "UTF-8". Programs then warn and fall back to ASCII, and jobs inherit that.
set -eu
sed -i 's/^AcceptEnv .*LC_/#&/' /etc/ssh/sshd_config

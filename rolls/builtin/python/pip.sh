#!/bin/sh
# Debian's pip refuses to work outside a venv. With this it installs into the home of an account.
set -eu
mkdir -p /etc/xdg/pip
[ -e /etc/xdg/pip/pip.conf ] || printf '[global]\nbreak-system-packages = true\n' >/etc/xdg/pip/pip.conf
cat >/etc/profile.d/vcn-pip.sh <<'END'
# ~/.profile adds pip's directory of programs only if it exists at the login.
[ -d "$HOME/.local/bin" ] || PATH=$HOME/.local/bin:$PATH
END

# shellcheck shell=sh
# Whoever has just lost a program, and perhaps the terminal with it, is told why.
if [ -t 1 ] && [ -f "/run/vcn-slices/${USER-}" ]; then
	find "/run/vcn-slices/$USER" -mmin -10 -exec sed 1d {} +
fi

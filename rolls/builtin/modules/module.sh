# shellcheck shell=sh
# Gives "module" to shells that have read no profile. Lmod is loaded at its first use, so other scripts lose no time.
vcn_load_lmod() {
	unset -f module ml
	# shellcheck disable=SC1091 # it is Debian's
	. /etc/profile.d/lmod.sh
}
module() { vcn_load_lmod && module "$@"; }
ml() { vcn_load_lmod && ml "$@"; }

# shellcheck shell=sh
# "micromamba activate" needs a function of the shell. It is loaded at its first use, because that takes longer than a login.
export MAMBA_ROOT_PREFIX="${MAMBA_ROOT_PREFIX:-$HOME/micromamba}"
micromamba() {
	vcn_hook=$(command micromamba shell hook --shell posix) || return
	unset -f micromamba
	eval "$vcn_hook"
	unset vcn_hook
	micromamba "$@"
}

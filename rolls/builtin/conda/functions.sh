# shellcheck shell=sh
# An activation changes the shell's own variables, so it needs a function. Each script of bash reads this: it starts no program.
export MAMBA_ROOT_PREFIX="${MAMBA_ROOT_PREFIX:-${HOME-}/micromamba}"

# vcn_activate activate|deactivate [ARGUMENT...] asks the first conda in PATH, which may be an account's own Miniforge.
vcn_activate() {
	vcn_script=$(command conda shell.posix "$@") || return
	# The scripts of packages read variables that are not set.
	case $- in *u*) vcn_script="set +u; $vcn_script
set -u" ;; esac
	eval "$vcn_script"
	unset vcn_script
	hash -r
}

conda() {
	case ${1-} in
	activate | deactivate) vcn_activate "$@" ;;
	*) command conda "$@" ;;
	esac
}

mamba() {
	case ${1-} in
	activate | deactivate) vcn_activate "$@" ;;
	*) command mamba "$@" ;;
	esac
}

# Its own function is loaded at the first activation, because that takes longer than a login.
micromamba() {
	case ${1-} in
	activate | deactivate)
		vcn_hook=$(command micromamba shell hook --shell posix) || return
		unset -f micromamba
		eval "$vcn_hook"
		unset vcn_hook
		micromamba "$@"
		;;
	*) command micromamba "$@" ;;
	esac
}

# "sbatch --wrap" runs sh. That is bash in many other clusters, and dash here.
command -v source >/dev/null || eval 'source() { vcn_file=$1; shift; . "$vcn_file"; }'

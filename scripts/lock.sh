# shellcheck shell=bash
# Sourced by scripts/install and scripts/services.

# with_lock FILE COMMAND...: one process of this machine at a time. What the command starts does not inherit the lock.
# The file is gone afterwards. Its holder writes into it once it is unlinked, so a waiter sees that it must open a new one.
with_lock() {
	local file=$1
	shift
	if ! command -v flock >/dev/null; then
		"$@"
		return
	fi
	(
		while :; do
			exec 9<>"$file"
			flock 9
			grep -q unlinked <&9 || break
		done
		trap 'rm -f "$file" && echo unlinked >&9' EXIT
		"$@" 9>&-
	)
}

# shellcheck shell=bash
# Sourced by scripts/install and scripts/services.

# with_lock FILE COMMAND...: one process of this machine at a time. What the command starts does not inherit the lock.
# The file is gone afterwards, so that whoever waited for it looks whether it holds the present one.
with_lock() {
	local file=$1
	shift
	if ! command -v flock >/dev/null; then
		"$@"
		return
	fi
	(
		while :; do
			exec 9>"$file"
			flock 9
			[[ /proc/self/fd/9 -ef $file ]] && break
		done
		trap 'rm -f "$file"' EXIT
		"$@" 9>&-
	)
}

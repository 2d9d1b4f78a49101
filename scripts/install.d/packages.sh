# shellcheck shell=bash
# The system packages of scripts/install, by their names in Debian; sourced.

# on_path PROGRAM... is true if one of them is installed. Debian keeps servers outside the PATH of ordinary users.
on_path() {
	local program
	for program in "$@"; do
		PATH=$PATH:/usr/sbin command -v "$program" >/dev/null && return 0
	done
	return 1
}

# has_package returns 2 for an unknown name.
has_package() {
	case $1 in
	amqp-tools) on_path amqp-publish ;;
	curl | haproxy | jq | nginx | npm | openssl | pgbouncer | redis-server | rpm | shellcheck) on_path "$1" ;;
	# The same browser without its windows takes a quarter less processor time.
	chromium-headless-shell) on_path "$1" chromium chromium-browser google-chrome google-chrome-stable ;;
	default-jdk-headless) on_path javac ;;
	libpostgresql-jdbc-java) [[ -e /usr/share/java/postgresql.jar ]] ;;
	maven) on_path mvn ;;
	nodejs) on_path node ;;
	postgresql) compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || on_path initdb ;;
	procps) on_path pgrep ;;
	qemu-user-static) on_path qemu-aarch64-static ;;
	prometheus) on_path prometheus && on_path promtool ;;
	rabbitmq-server) [[ -x /usr/lib/rabbitmq/bin/rabbitmq-server ]] ;;
	*) return 2 ;;
	esac
}

is_package() { has_package "$1" || [[ $? -ne 2 ]]; }

as_root() {
	if [[ $(id -u) -eq 0 ]]; then "$@"; else sudo "$@"; fi
}

# install_packages installs as many of them as it can.
install_packages() (
	on_path apt-get || { echo "there is no apt-get: install $* yourself" >&2 && return 1; }
	log=$(mktemp)
	trap 'rm -f "$log"' EXIT
	# The packages would start their servers for the whole machine. This policy forbids that until they are installed.
	policy=/usr/sbin/policy-rc.d
	if [[ ! -e $policy ]]; then
		printf '#!/bin/sh\nexit 101\n' | as_root install -m 755 /dev/stdin "$policy" || return 1
		trap 'rm -f "$log"; as_root rm -f "$policy"' EXIT
	fi
	apt_get() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -y -q --no-install-recommends "$@" >>"$log" 2>&1; }
	apt_get install "$@" && return
	apt_get update # a new machine has no package lists, and an old one has stale ones
	apt_get install "$@" && return
	lacking=()
	for package in "$@"; do
		apt_get install "$package" || lacking+=("$package")
	done
	[[ ${#lacking[@]} -gt 0 ]] || return 0
	tail -n 20 "$log" >&2
	echo "could not install ${lacking[*]}" >&2
	return 1
)

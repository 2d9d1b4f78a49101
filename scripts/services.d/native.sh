# shellcheck shell=bash disable=SC2154 # the driver sets engine
# The commands of a driver whose nodes are plain processes; sourced. The driver sets engine, and defines installed,
# install, configure N, launch N, serves N and print_env. A node's command line must name its directory.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
dir=${SERVICES_DIR:?}/$engine
nodes=${NODES:-1}
. "$root/scripts/services.d/lib.sh"

alive() {
	local pid
	pid=$(cat "$dir/$1/pid" 2>/dev/null) && ps -ww -o args= -p "$pid" | grep -qF -- "$dir/$1/"
}

# reserve N NAME...: makes a node's directory, with a port for each name.
reserve() {
	local name
	mkdir -p "$dir/$1"
	for name in "${@:2}"; do free_port && echo "$name=$free" >>"$dir/$1/ports"; done
}

start() {
	alive "$1" && return
	launch "$1" >>"$dir/$1/log" 2>&1 </dev/null
	echo $! >"$dir/$1/pid"
}

wait_node() {
	until_true 120 serves_or_died "$1" && serves "$1" && return
	echo "$engine node $1 does not serve; the end of its log:" >&2
	tail -n 20 "$dir/$1/log" >&2
	return 1
}

need_up() { [[ $(running_nodes) -gt 0 ]] || { echo "$engine is not up: scripts/services up $engine" >&2 && return 1; }; }

wait_ready() {
	local n
	need_up
	for ((n = 1; n <= $(running_nodes); n++)); do out "$n" || wait_node "$n"; done
}

prepare() {
	local n
	down
	installed || install
	mkdir -p "$dir"
	random >"$dir/password"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$engine" \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$dir/key" -out "$dir/crt" 2>/dev/null
	for ((n = 1; n <= nodes; n++)); do configure "$n"; done
	echo "$nodes" >"$dir/nodes"
}

up() {
	local n
	[[ $(running_nodes) == "$nodes" ]] || prepare
	for ((n = 1; n <= nodes; n++)); do start_node "$n"; done
}

down() {
	local pid
	for pid in "$dir"/*/pid; do
		[[ ! -e $pid ]] || kill_node "$(basename "$(dirname "$pid")")"
	done
	rm -rf "$dir"
	release_ports
}

# addresses NAME prints that port of all nodes, comma-separated.
addresses() {
	local n all=()
	for ((n = 1; n <= $(running_nodes); n++)); do all+=("127.0.0.1:$(port "$n" "$1")"); done
	(IFS=, && echo "${all[*]}")
}

status() {
	local n
	[[ $(running_nodes) -gt 0 ]] || echo "$engine: down"
	for ((n = 1; n <= $(running_nodes); n++)); do
		if serves "$n"; then echo "$engine $n: ready on 127.0.0.1:$(port "$n" plain)"; else echo "$engine $n: not running"; fi
	done
}

logs() {
	local n
	for ((n = 1; n <= $(running_nodes); n++)); do sed "s/^/$engine $n: /" "$dir/$n/log"; done
}

# print_store_env NAME URL
print_store_env() {
	echo "export SERVICES_$1_URL=$2"
	echo "export SERVICES_$1_NODES=$(addresses plain)"
	echo "export SERVICES_$1_TLS_NODES=$(addresses tls)"
	echo "export SERVICES_$1_CERT_FILE=$dir/crt"
	echo "export SERVICES_$1_KEY_FILE=$dir/key"
}

# save_node N copies the node's directory data, as a snapshot of its disk would.
save_node() {
	rm -rf "$dir/$1/saved"
	pause_node "$1"
	cp -a "$dir/$1/data" "$dir/$1/saved"
	resume_node "$1"
}

restore_node() {
	kill_node "$1"
	rm -rf "$dir/$1/data"
	cp -a "$dir/$1/saved" "$dir/$1/data"
	start_node "$1"
	wait_node "$1"
}

# leader prints the node for which the driver's `leads N` is true.
leader() {
	local n
	for ((n = 1; n <= $(running_nodes); n++)); do out "$n" || ! leads "$n" || echo "$n"; done
}

# run_command COMMAND [N] prints the driver's usage for a command that it does not know.
run_command() {
	case ${1:-} in
	install) installed || install ;;
	installed | up | down | status | logs | leader) "$1" ;;
	env) need_up && print_env ;;
	wait) wait_ready ;;
	kill | start | pause | resume | save | restore) "$1_node" "${2:?which node}" ;;
	*)
		sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
		exit 2
		;;
	esac
}

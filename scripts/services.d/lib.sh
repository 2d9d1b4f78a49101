# shellcheck shell=bash disable=SC2154 # the driver sets dir
# What the drivers of scripts/services share; sourced. A driver sets dir, its directory of one instance, first.

# in_background COMMAND...: in a process group of its own, which no Ctrl-C reaches, but in the session of whoever calls: Linux
# shares the processor among sessions first, and one that is alone among busy ones may stand still for seconds. $! is its number.
in_background() {
	set -m
	nohup "$@" &
	set +m
}

# free_port sets `free` to a port that nobody listens on and that no other instance has taken, not even for a node that
# is down at the moment, below the range from which the system takes ports for outgoing connections. The instance's
# name stands in a file named after the port, until release_ports. Ports belong to the machine, so TMPDIR does not count.
taken_ports=/tmp/coordsvc-ports-$(id -u)
free_port() {
	local p holder
	while :; do
		p=$((20000 + RANDOM % 10000))
		(exec 3<>"/dev/tcp/127.0.0.1/$p") 2>/dev/null && continue
		if holder=$(cat "$taken_ports/$p" 2>/dev/null); then
			# Nobody released the ports of an instance whose directory was removed by hand.
			[[ -d $holder ]] || rm -f "$taken_ports/$p"
			continue
		fi
		mkdir -p "$taken_ports"
		(set -o noclobber && echo "$dir" >"$taken_ports/$p") 2>/dev/null || continue
		# shellcheck disable=SC2034 # the caller reads it
		free=$p
		return
	done
}

release_ports() {
	local file
	for file in "$taken_ports"/*; do
		[[ $(cat "$file" 2>/dev/null) != "$dir" ]] || rm -f "$file"
	done
	rmdir "$taken_ports" 2>/dev/null || true
}

random() { od -An -N16 -tx1 /dev/urandom | tr -d ' \n'; }
port() { sed -n "s/^$2=//p" "$dir/$1/ports"; }
running_nodes() { cat "$dir/nodes" 2>/dev/null || echo 0; }
opens() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
# out is true for a node that `kill` or `pause` took out on purpose: nobody waits for it to serve.
out() { [[ -e $dir/$1/out ]]; }

# until_true SECONDS COMMAND...: tries it ten times a second.
until_true() {
	local i tries=$(($1 * 10))
	shift
	for ((i = 0; i < tries; i++)); do
		if "$@"; then return 0; fi
		sleep 0.1
	done
	return 1
}

# signal_node N SIGNAL: the driver's `alive` says whether the process is still the node's.
signal_node() { ! alive "$1" || kill "-$2" "$(cat "$dir/$1/pid")" 2>/dev/null || true; }

dead() { ! alive "$1"; }

# serves_or_died N ends the wait for a booting node. It cannot use `alive`, because a start script calls exec, and a
# process has neither a command line nor an environment during that call.
serves_or_died() { serves "$1" || ! kill -0 "$(cat "$dir/$1/pid")" 2>/dev/null; }

kill_node() {
	touch "$dir/$1/out"
	local pid
	pid=$(cat "$dir/$1/pid" 2>/dev/null) || true
	signal_node "$1" KILL
	until_true 10 dead "$1"
	until_true 10 released "${pid:-none}"
}

# released: a killed process loses its command line before its last thread has closed its ports.
released() { ! grep -qs '^State:[[:space:]]*[RSDT]' "/proc/$1"/task/*/status; }

pause_node() {
	touch "$dir/$1/out"
	signal_node "$1" STOP
}

resume_node() {
	signal_node "$1" CONT
	rm -f "$dir/$1/out"
}

start_node() {
	rm -f "$dir/$1/out"
	start "$1"
}

# end_nodes asks all nodes to end, and makes them end after a while.
end_nodes() {
	local n
	for ((n = $(running_nodes); n >= 1; n--)); do
		signal_node "$n" TERM
		# A paused process takes the signal when it goes on.
		signal_node "$n" CONT
	done
	for ((n = $(running_nodes); n >= 1; n--)); do
		until_true 15 dead "$n" || { signal_node "$n" KILL && until_true 10 dead "$n"; }
	done
}

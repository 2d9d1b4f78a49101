# shellcheck shell=bash
# What the hidden lines of a page can call; sourced. The test ends a wait that takes too long.

# await PATTERN COMMAND... repeats a command until its output has the pattern.
await() { until "${@:2}" 2>&1 | tee awaited.log | grep -E "$1" >/dev/null; do sleep 0.5; done; }

# printed has the output of the page's commands so far, also of those in the background.
printed() { cat [0-9]*.log; }

# await_block waits until each line of the page's last block is printed, whatever its time.
await_block() { sed -E 's/^[0-9T:-]+Z //' block | while read -r line; do await "$line" printed; done; }

await_service() { await 'leader: .*epoch' coordsvc status; }

await_workers() { await "^$1$" eval "coordsvc workers --status healthy | grep -c ' healthy '"; }

count_served() { coordsvc workload show "$1" | awk '$2 == "running" { n++; owners += !seen[$3]++ } END { print n, owners }'; }

# await_owners GROUP SUBSCRIPTIONS OWNERS
await_owners() { await "^$2 $3$" count_served "$1"; }

# await_checkpoints GROUP COUNT waits until so many steps have counted on from a checkpoint.
await_checkpoints() { await "^$2$" eval "coordsvc workload checkpoint $1 | grep -cE ' ([2-9]|[0-9]{2,})$'"; }

serve() {
	coordsvc serve --identity replica-1 2>>coordsvc.log &
	await_service
}

# worker ID NAMES FLAG... starts an agent of the group shop. Its subscription ledger first runs the script in $ledger.
worker() {
	coordsvc agent --group shop --label version=v1 --instance-id "$1" --each "$2" "${@:3}" -- \
		sh -c "[ \$COORDSVC_SUBSCRIPTION != ledger ] || { ${ledger:-:}; }; ${rest:-exec sleep 999}" &
}

# shop SETTING starts the service, and declares the group of "Work does not run".
shop() {
	serve
	coordsvc workload apply -f - <<<"{group: shop, subscriptions: [invoices, ledger], alert_after: 1s, ${1:-}}"
}

# await_trouble STATE waits until ledger has that state, and is all that needs a person.
await_trouble() { await "degraded: 1 .*invoices +running.*ledger +$1" eval 'coordsvc workload show shop | tr "\n" " "'; }

# keep FILE adds the page's last block of code to a file.
keep() { cat block >>"$1"; }

# programs NAME... stand for the reader's own.
programs() {
	printf '#!/bin/sh\nexec sleep 999\n' | tee "$@"
	chmod +x "$@"
}

go_build() { go -C "$ROOT" build -ldflags=-s -o "$PWD/$1" "$PWD/$2"; }

# pods_in_a_rollout returns when a rollout of 40 pods is half done.
pods_in_a_rollout() {
	[[ -n $BROWSER ]] || return 0
	python3 "$ROOT/test/e2e/testdata/rollout_for_a_picture.py" >rollout.txt &
	await ready cat rollout.txt
}

# cluster ADDRESS... stands for `make cluster FLEET=no`, with the test's build and ports.
cluster() {
	FLEET=no BINARY=$PWD/bin/coordsvc "$ROOT/scripts/cluster" "${@#*:}" &
	await 'cluster is ready' printed
	mkdir .services
	ln -s "$SERVICES_DIR" .services/cluster
}

# picture NAME PATH HEIGHT [WIDTH]
picture() {
	[[ -z $BROWSER ]] || "$ROOT/bin/camera" -browser "$BROWSER" -height "$3" -width "${4:-1100}" -o "$ROOT/docs/img/$1.png" "$COORDSVC_SERVER$2"
}

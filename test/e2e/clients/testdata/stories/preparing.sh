#!/usr/bin/env bash
# The agent's program for --prepare.
post() { curl -fsS --noproxy '*' -X POST "$COORDSVC_AGENT/$1"; }
post ready 2>/dev/null && exit 1 # it has no token yet
[ "$(post own)" -gt 0 ] && post ready && exec "${0%/*}/job.sh" "$@"

#!/usr/bin/env bash
# The agent's program for --staged. It obeys the file that ORDERS names.
echo "token $COORDSVC_FENCING_TOKEN"
curl -fsS --noproxy '*' "$COORDSVC_AGENT/load" -d ' 2.5 '
curl -fs --noproxy '*' "$COORDSVC_AGENT/load" -d NaN && exit 1
while sleep 0.1; do
  case $(<"$ORDERS") in
  ready) curl -fsS --noproxy '*' -X POST "$COORDSVC_AGENT/ready" ;;
  report) curl -fsS --noproxy '*' "$COORDSVC_AGENT/progress" -d '{"position": 0, "behind_seconds": 0}' ;;
  fail) exit 1 ;;
  esac
done

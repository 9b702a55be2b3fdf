#!/usr/bin/env bash
# `aws dynamodb` that prefers one region, falls back to the next, and comes back.
#
#   failover.sh --repeatable get-item --table-name orders --key '{"pk": {"S": "7"}}'
#
# Say --repeatable of reads, and of writes that do no harm when they happen twice. Any other write
# that may have arrived is not sent again, and ends with status 75: it has happened, or not, or will
# when its region is back. Errors that are the caller's own, throttling among them, end as the CLI
# ends. Copy this file; docs/how-to/failover.md has what it gains.
set -u
read -ra regions <<< "${FAILOVER_REGIONS:-us-east-1 eu-west-1}"
timeout=${FAILOVER_TIMEOUT:-1}
rest=${FAILOVER_REST:-30}
# Each call is a process of its own, so files remember: one a region, with the end of its rest.
memory=${FAILOVER_MEMORY:-${XDG_STATE_HOME:-$HOME/.local/state}/dynamodb-failover}
mkdir -p "$memory"

repeatable=false
if [ "${1:-}" = --repeatable ]; then repeatable=true; shift; fi

# Those that rest come last. Since a try costs a start of the CLI, each region gets only one.
awake=() resting=()
for region in "${regions[@]}"; do
  until=$(cat "$memory/$region" 2>/dev/null)
  if [ "${until:-0}" -gt "$(date +%s)" ]; then resting+=("$region"); else awake+=("$region"); fi
done

for region in ${awake[@]+"${awake[@]}"} ${resting[@]+"${resting[@]}"}; do
  # The CLI's own retries stay in the region, and send a write again without a word.
  { error=$(AWS_MAX_ATTEMPTS=1 aws dynamodb "$@" --region "$region" \
    --cli-connect-timeout "$timeout" --cli-read-timeout "$timeout" 2>&1 >&3); } 3>&1
  status=$?
  [ -z "$error" ] || echo "$error" >&2
  # Its status does not tell whose fault it was; its words do.
  case "$error" in
    *"Could not connect"* | *"Connect timeout"*) may_have_arrived=false ;;
    *"Read timeout"* | *"Connection was closed"* | *"(Internal"* | *"(ServiceUnavailable"* | *"(50"?")"*)
      may_have_arrived=true ;;
    *) exit "$status" ;;
  esac
  echo $(($(date +%s) + rest)) > "$memory/$region"
  if $may_have_arrived && ! $repeatable; then
    echo "the write got no clear answer in $region" >&2
    exit 75
  fi
done
exit "$status"

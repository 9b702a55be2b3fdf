#!/usr/bin/env bash
# `aws dynamodb` that prefers one region, falls back to the next, and comes back.
#
#   failover.sh --repeatable get-item --table-name orders --key '{"pk": {"S": "7"}}'
#
# Pass --repeatable for reads, and for writes that do no harm when they happen twice. Any other
# write goes only to a region that has just responded to a probe. If it then gets no clear response,
# the script exits with status 75: the write may have happened, or may happen later. Client errors,
# including throttling, exit as the CLI does. Copy this file; see docs/how-to/failover.md.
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

# Runs one command in $region. Sets $status, $error and $outcome: responded, unsent or unknown.
send() {
  # The CLI's own retries stay in the region, and would resend a write.
  { error=$(AWS_MAX_ATTEMPTS=1 aws dynamodb "$@" --region "$region" \
    --cli-connect-timeout "$timeout" --cli-read-timeout "$timeout" 2>&1 >&3); } 3>&1
  status=$?
  # Only the message distinguishes an outage from a client error.
  case "$error" in
    *"Could not connect"* | *"Connect timeout"*) outcome=unsent ;;
    *"Read timeout"* | *"Connection was closed"* | *"(Internal"* | *"(ServiceUnavailable"* | *"(50"?")"*)
      outcome=unknown ;;
    *) outcome=responded ;;
  esac
}

for region in ${awake[@]+"${awake[@]}"} ${resting[@]+"${resting[@]}"}; do
  # A dead region behind a proxy closes the connection, and an unresponsive one times out. After
  # either, nothing shows whether a write was executed, so a read goes first.
  $repeatable || send describe-endpoints > /dev/null
  if $repeatable || [ "$outcome" = responded ]; then send "$@"; else outcome=unsent; fi
  [ -z "$error" ] || echo "$error" >&2
  [ "$outcome" != responded ] || exit "$status"
  echo $(($(date +%s) + rest)) > "$memory/$region"
  if [ "$outcome" = unknown ] && ! $repeatable; then
    echo "the write got no clear answer in $region" >&2
    exit 75
  fi
done
exit "$status"

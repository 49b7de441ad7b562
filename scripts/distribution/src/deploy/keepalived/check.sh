#!/bin/bash
# keepalived's check of the broker on this machine: check.sh URL
# It succeeds if the broker can serve the stable address.

# The kernel resets the connections of a dead broker one by one, and can do so only while the address is here.
fail() {
  sleep 0.3
  exit 1
}

address=${1#*://}
exec 3<>"/dev/tcp/${address%:*}/${address##*:}" || fail

# The answer has no secret, and an expired certificate must not take the address from all machines.
curl --fail --silent --insecure --noproxy '*' --max-time 2 --output /dev/null "$1/ready?for=address" &

# keepalived checks only once a second. An idle connection shows the end of the process at once.
read -r -t 0.85 -u 3
(($? > 128)) || fail
wait $!

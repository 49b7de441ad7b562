# shellcheck shell=bash
# Copies the certificate and the key of this pod to where its server reads them. With an argument, it also copies renewed ones.
set -euo pipefail

copy() {
  local file
  for file in ca.crt tls.key tls.crt; do
    cmp -s "/run/keelmq/all/$POD/$file" "/run/keelmq/tls/$file" && continue
    install -m 400 "/run/keelmq/all/$POD/$file" /run/keelmq/tls/next
    mv -f /run/keelmq/tls/next "/run/keelmq/tls/$file"
  done
}

trap 'exit 0' TERM
copy
while (($#)); do
  sleep 10 &
  wait $!
  copy
done

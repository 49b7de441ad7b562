# shellcheck shell=bash
# Makes the data folder of the first broker from the backup /backups/$BACKUP, as the only member of a new cluster.
set -euo pipefail
node=$RELEASE-0
cd /var/lib/keelmq
rm -rf restored
mapfile -t options < <(printf %s "$STORE")
if [[ $ALLOW_MISSING == true ]]; then options+=(--allow-missing); fi
keelmq backup restore "$(readlink -f "/backups/$BACKUP")" --to restored "${options[@]}" \
  --member "$node=$node.$RELEASE.$NAMESPACE.svc:10911,$node.$NAMESPACE.svc:8081"
# This fails if the volume has data.
mv -T "restored/$node" data
rmdir restored
sync --file-system .

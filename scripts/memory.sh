# shellcheck shell=bash
# Sourced by bin/broker. The setting memory=SIZE, in an argument or in the file of --config, sizes the
# whole process; what follows from it stands before KEELMQ_JAVA_OPTS, so that those options win.
#
#   keelmq_memory ARGUMENT ...
#
# 256 MiB are for all that is neither heap nor direct memory: indexes, code, threads. The block cache
# also gets an eighth of what exceeds 768 MiB, as in MemoryBudget. Three quarters of the rest are heap.
# Without the setting conf/broker.jvm counts, which is the same as memory=768MiB.

keelmq_memory() {
  local value mebibytes rest heap direct options
  value=$(keelmq_memory_setting "$@")
  # What is not a size, or too small, the broker refuses, and names what it expects.
  mebibytes=$(keelmq_mebibytes "$value")
  ((mebibytes >= 512)) || return 0
  rest=$((mebibytes - 256 - (mebibytes > 768 ? (mebibytes - 768) / 8 : 0)))
  heap=$((rest * 3 / 4))
  direct=$((rest / 4))
  options="-Xmx${heap}m -XX:MaxDirectMemorySize=${direct}m"
  # The young generation of conf/broker.jvm would be half of a smaller heap.
  ((heap >= 384)) || options+=" -XX:NewSize=$((heap / 4))m"
  if ((heap > 1024)) && [[ ${KEELMQ_JAVA_OPTS:-} != *-XX:+Use*GC* ]]; then
    # Pauses of the serial collector grow with the heap. G1 handles badly what takes more than half a
    # region, which batches of 1 MiB must not.
    options+=" -XX:-UseSerialGC -XX:+UseG1GC -XX:G1HeapRegionSize=$((heap > 8192 ? 32 : 8))m"
    # Waiting pulls outlive several young collections. These stay short, and copy a pull only twice.
    options+=" -XX:MaxGCPauseMillis=20 -XX:MaxTenuringThreshold=1"
  fi
  export KEELMQ_JAVA_OPTS="$options ${KEELMQ_JAVA_OPTS:-}"
}

# A broker copies its whole young generation through the caches several times a second, which huge
# pages make cheaper. The option exists on Linux only, so it is not in conf/broker.jvm.
keelmq_huge_pages() {
  if grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled; then
    export KEELMQ_JAVA_OPTS="-XX:+UseTransparentHugePages ${KEELMQ_JAVA_OPTS:-}"
  fi
}

# The text of the setting; arguments win over the file wherever --config stands.
keelmq_memory_setting() {
  local file='' given='' line
  while (($#)); do
    case $1 in
      --config) file=${2:-} && shift ;;
      memory=*) given=${1#memory=} ;;
    esac
    shift || break
  done
  if [[ -z $given && -r $file ]]; then
    while IFS= read -r line || [[ -n $line ]]; do
      line=${line%$'\r'}
      [[ ${line#$'\xef\xbb\xbf'} =~ ^[[:space:]]*memory[[:space:]]*[=:][[:space:]]*(.*)$ ]] && given=${BASH_REMATCH[1]}
    done <"$file"
  fi
  # Not ${given,,}, which bash 3.2 of macOS lacks.
  tr -d "\"'" <<<"$given" | tr '[:upper:]' '[:lower:]'
}

# 1.5gib -> 1536; 0 if it is not a size.
keelmq_mebibytes() {
  local unit
  [[ $1 =~ ^[[:space:]]*([0-9]{1,13})(\.([0-9]{1,9}))?\ ?([a-z]*)[[:space:]]*$ ]] || { printf 0 && return; }
  case ${BASH_REMATCH[4]} in
    '' | b | byte | bytes) unit=1 ;;
    kib) unit=$((1 << 10)) ;;
    mib) unit=$((1 << 20)) ;;
    gib) unit=$((1 << 30)) ;;
    tib) unit=$((1 << 40)) ;;
    kb) unit=1000 ;;
    mb) unit=1000000 ;;
    gb) unit=1000000000 ;;
    tb) unit=1000000000000 ;;
    *) printf 0 && return ;;
  esac
  # Three digits after the point are enough, and do not overflow.
  local digits=${BASH_REMATCH[3]}000
  printf '%d' $(((10#${BASH_REMATCH[1]} * unit + 10#${digits:0:3} * (unit / 1000)) >> 20))
}

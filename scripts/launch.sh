# shellcheck shell=bash
# Sourced by the launchers. Finds the distribution and a JDK, then becomes the JVM.
#
#   keelmq_find SCRIPT         sets KEELMQ_DIST (the folder with lib/ and conf/), KEELMQ_BIN (the name of
#                              the script's folder: bin or scripts), JAVA and the locale
#   keelmq_exec JVMFILE [-Dname=value ...] MAIN [ARGUMENT ...]
#
# JAVA_HOME chooses the JDK, else the java on the PATH. KEELMQ_JAVA_OPTS adds JVM options after those
# of conf/*.jvm, so that it wins.

keelmq_fail() {
  printf 'keelmq: %s\n' "$1" >&2
  exit "${2:-1}"
}

# The folder that holds a script, whatever links lead to it.
keelmq_dir_of() {
  local path=$1 link
  while [[ -L $path ]]; do
    link=$(readlink "$path")
    [[ $link == /* ]] && path=$link || path=$(dirname "$path")/$link
  done
  (CDPATH='' cd -P "$(dirname "$path")" && pwd)
}

# Java reads arguments and names files in the character set of the locale, and a locale that is not
# installed, such as one that ssh brings, counts as ASCII: "größe" becomes "gr??e". So the character
# set is UTF-8, except under an installed locale of another one, in which the files here are named.
# The rest of the locale is C, which makes the system's error messages English.
keelmq_set_locale() {
  local charmap name=C.UTF-8
  if command -v locale >/dev/null; then
    charmap=$(locale charmap 2>/dev/null) || charmap=
    case $charmap in
      UTF-8 | ANSI_X3.4-* | US-ASCII | 646 | '')
        [[ $(keelmq_charmap_of C.UTF-8) == UTF-8 ]] || name=$(keelmq_any_utf8_locale)
        ;;
      *) name=${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} ;;
    esac
  fi
  # One category that is not installed would make Java ignore the others. Bash warns of such ones.
  # shellcheck disable=SC2086
  {
    unset LANGUAGE ${!LC_@}
    export LANG=C LC_CTYPE="$name"
  } 2>/dev/null
}

keelmq_charmap_of() {
  env LC_ALL="$1" locale charmap 2>/dev/null
}

# Older systems have no C.UTF-8.
keelmq_any_utf8_locale() {
  local name
  for name in en_US.UTF-8 $(locale -a 2>/dev/null); do
    if [[ $name == *[Uu][Tt][Ff]* && $(keelmq_charmap_of "$name") == UTF-8 ]]; then
      printf '%s\n' "$name"
      return
    fi
  done
  printf 'C.UTF-8\n'
}

# Sets JAVA. The release file beside the JDK has its version without starting it.
keelmq_find_java() {
  local home line major version=
  if [[ -n ${JAVA_HOME:-} ]]; then
    JAVA=$JAVA_HOME/bin/java
    [[ -x $JAVA ]] || keelmq_fail "JAVA_HOME is $JAVA_HOME, which has no bin/java: point it to a JDK of at least 25"
  else
    JAVA=$(command -v java) || keelmq_fail 'no java found: install a JDK of at least 25, or set JAVA_HOME'
  fi
  home=$(dirname "$(keelmq_dir_of "$JAVA")")
  if [[ -r $home/release ]]; then
    while IFS= read -r line; do
      if [[ $line == JAVA_VERSION=* ]]; then
        version=${line#JAVA_VERSION=}
        version=${version//\"/}
      fi
    done <"$home/release"
  fi
  if [[ -z $version ]]; then
    version=$("$JAVA" -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p' | head -n 1)
  fi
  major=${version%%[.+-]*}
  [[ $major =~ ^[0-9]+$ ]] || major=0
  if ((major < 25)); then
    keelmq_fail "$JAVA is Java ${version:-of an unknown version}: set JAVA_HOME to a JDK of at least 25"
  fi
}

keelmq_find() {
  local bin root
  bin=$(keelmq_dir_of "$1")
  root=$(dirname "$bin")
  # shellcheck disable=SC2034 # The launchers read it.
  KEELMQ_BIN=${bin##*/}
  if [[ -d $root/lib && -d $root/conf ]]; then
    KEELMQ_DIST=$root
  else
    KEELMQ_DIST=$root/chaos-tests/target/keelmq
  fi
  compgen -G "$KEELMQ_DIST/lib/keelmq-client-*.jar" >/dev/null \
    || keelmq_fail "not built yet: run \`mvn -DskipTests package\` in $root"
  keelmq_set_locale
  keelmq_find_java
}

keelmq_exec() {
  local flags=("@$KEELMQ_DIST/conf/$1")
  shift
  while [[ $1 == -D* ]]; do
    flags+=("$1")
    shift
  done
  # RocksDB and Netty load native code and use Unsafe. The JVM warns of both without these options.
  flags+=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow)
  if [[ -r $KEELMQ_DIST/lib/classes.jsa ]]; then
    # From bin/class-archive. The JVM ignores an archive of other jars or another JDK.
    flags+=("-XX:SharedArchiveFile=$KEELMQ_DIST/lib/classes.jsa" -Xlog:cds=off)
  fi
  # Split on purpose: it holds several options.
  # shellcheck disable=SC2206
  [[ -n ${KEELMQ_JAVA_OPTS:-} ]] && flags+=($KEELMQ_JAVA_OPTS)
  exec "$JAVA" "${flags[@]}" -cp "$KEELMQ_DIST/lib/*" "$@"
}

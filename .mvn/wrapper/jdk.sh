# shellcheck shell=sh
# Provides the JDK of jdk.properties in the user's cache. mvnw sources this file in order to receive signals itself.
#
# 1. Take the lock. The kernel releases it when this process and its download have ended, however they end.
# 2. Download into a directory that only the holder of the lock uses, and compare the SHA-256 before anything else reads the archive.
# 3. Unpack, run and fsync the JDK there, and rename it. A JDK under its final name is therefore complete.
#
# The functions run as conditions, where set -e has no effect.

apt_helper=/usr/lib/apt/apt-helper
jdk_seconds=${MVNW_TIMEOUT:-1800}

# ./kvorum sends the rest of the output to its log.
notice() { echo "mvnw: $1" >&"${MVNW_NOTICE_FD:-2}"; }

no_jdk() { echo "mvnw: cannot download a JDK, because $1" >&2 && return 1; }

without_login() { sed 's|://.*@|://|'; }

transfer() { # URL, file; replaces the calling subshell
  export http_proxy="${http_proxy:-${HTTP_PROXY:-}}" https_proxy="${https_proxy:-${HTTPS_PROXY:-}}" no_proxy="${no_proxy:-${NO_PROXY:-}}"
  [ -n "$https_proxy" ] || unset https_proxy
  [ -n "$http_proxy" ] || unset http_proxy
  ulimit -f 1048576 2>/dev/null # blocks of 512 bytes
  apt="$apt_helper -qq -o Acquire::Retries=0 -o Acquire::http::Timeout=15 -o APT::Sandbox::User=root -o Dir::Etc::netrc=/dev/null -o Dir::Etc::netrcparts=/dev/null"
  # shellcheck disable=SC2086 # $apt is a list of words.
  if lacks_cas "$1"; then
    set -- $apt -o Acquire::https::Verify-Peer=false download-file "$1" "$2"
  elif command -v curl >/dev/null; then
    set -- curl --fail --silent --show-error --location --connect-timeout 10 --speed-time 60 --output "$2" --url "$1"
  elif command -v wget >/dev/null; then
    set -- wget --no-verbose --tries=1 --dns-timeout=10 --connect-timeout=10 --read-timeout=60 -O "$2" -- "$1"
  elif [ -x $apt_helper ]; then
    set -- $apt download-file "$1" "$2"
  else
    echo "Install curl or wget." && exit 1
  fi
  exec timeout --foreground "$jdk_seconds" "$@"
}

# A minimal Debian or Ubuntu has no CAs, so only the checksum can verify the download. A password never goes to an unverified server.
lacks_cas() { # URL
  case $1 in *@* | http:*) return 1 ;; esac
  [ -x $apt_helper ] && [ ! -e /etc/ssl/certs/ca-certificates.crt ] && [ -z "${SSL_CERT_FILE:-}${CURL_CA_BUNDLE:-}" ]
}

download_jdk() {
  mirror=${KVORUM_JDK_MIRROR:-https://github.com/adoptium/temurin${jdk_version%%.*}-binaries/releases/download}
  url=${mirror%/}/jdk-$jdk_version%2B$jdk_build/OpenJDK${jdk_version%%.*}U-jdk_${jdk_arch}_linux_hotspot_${jdk_version}_$jdk_build.tar.gz
  notice "found no JDK $MIN_JDK; downloading Temurin $jdk_version from $(echo "$mirror" | without_login) into $jdk. KVORUM_JDK_DOWNLOAD=false prevents this."
  ! lacks_cas "$url" || notice "this system has no CA certificates, so only the pinned SHA-256 verifies the download"
  transfer "$url" "$partial/archive" </dev/null >"$partial/log" 2>&1 &
  trap 'kill $! 2>/dev/null; wait; rm -rf "$partial"; exit 130' INT TERM HUP
  wait $!
  status=$?
  trap - INT TERM HUP
  [ $status != 0 ] || return 0
  [ $status != 124 ] || no_jdk "the download did not finish in $jdk_seconds s. MVNW_TIMEOUT sets that limit." || return
  # The log is empty if the disk or the user's quota is full.
  echo 2>/dev/null >"$partial/probe" || no_jdk "$cache has no space. Make 500 MB free, or set XDG_CACHE_HOME to another directory." || return
  no_jdk "the download failed. If you need a proxy or a mirror, set https_proxy or KVORUM_JDK_MIRROR. The URL was $(echo "$url" | without_login)
$(tail -n 6 "$partial/log" | without_login)"
}

unpack_jdk() {
  actual=$(sha256sum <"$partial/archive") expected=$(pinned jdk "$jdk_arch")
  [ "$actual" = "$expected  -" ] || no_jdk "the archive has the SHA-256 ${actual%% *}, but $expected is pinned. Check the mirror or proxy." || return
  tar -xz --no-same-owner --strip-components=1 -C "$partial/jdk" -f - <"$partial/archive" &&
    "$partial/jdk/bin/javac" -version >/dev/null &&
    find "$partial/jdk" ! -type l -exec sync {} + && mv -T "$partial/jdk" "$jdk" ||
    no_jdk "it cannot be unpacked and run in $jdk. Set XDG_CACHE_HOME to a directory with 500 MB free, on a mount without noexec."
}

install_jdk_locked() {
  if ! flock -n 7; then
    notice "waiting for the JDK that another command is downloading"
    flock -w "$jdk_seconds" 7 || no_jdk "$jdk.lock could not be locked within $jdk_seconds s." || return
  fi
  [ ! -x "$jdk/bin/javac" ] || return 0
  partial=$jdk.partial
  rm -rf "$partial" && mkdir -p "$partial/jdk" && download_jdk && unpack_jdk
  rm -rf "$partial"
  [ -x "$jdk/bin/javac" ]
}

provide_jdk() { # Maven's arguments; sets jdk
  case $({ uname -sm && getconf GNU_LIBC_VERSION; } 2>/dev/null) in
    'Linux x86_64'?glibc*) jdk_arch=x64 ;;
    'Linux aarch64'?glibc*) jdk_arch=aarch64 ;;
    *) no_jdk "one is pinned only for Linux with glibc on amd64 and arm64." || return ;;
  esac
  case ${XDG_CACHE_HOME:-} in /*) cache=$XDG_CACHE_HOME/kvorum ;; *) cache=$HOME/.cache/kvorum ;; esac
  jdk_version=$(pinned jdk version) jdk_build=$(pinned jdk build)
  jdk=$cache/temurin-${jdk_version}_$jdk_build-$jdk_arch
  if [ -e "$jdk" ]; then
    # A cleaner of caches may have taken some files. A running cluster may use the others, so the user deletes them.
    [ -x "$jdk/bin/java" ] && "$jdk/bin/javac" -version >/dev/null 2>&1 ||
      no_jdk "the earlier download in $jdk does not run. Delete that directory, and repeat the command."
    return
  fi
  case $jdk_seconds in *[!0-9]*) no_jdk "MVNW_TIMEOUT is not a number of seconds." || return ;; esac
  case ${KVORUM_JDK_DOWNLOAD:-true} in true | 1) ;; *) no_jdk "KVORUM_JDK_DOWNLOAD is $KVORUM_JDK_DOWNLOAD." || return ;; esac
  case " ${MAVEN_ARGS:-} $* " in *' -o '* | *' --offline '*) no_jdk "Maven is offline." || return ;; esac
  for program in find flock gzip sha256sum tar timeout; do
    command -v $program >/dev/null || no_jdk "the program $program is missing." || return
  done
  (mkdir -p "$cache" && : >>"$jdk.lock") || no_jdk "this user cannot write $cache. Set XDG_CACHE_HOME to another directory." || return
  install_jdk_locked 7>>"$jdk.lock"
}

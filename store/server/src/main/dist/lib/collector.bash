# shellcheck shell=bash disable=SC2034 # The launchers source this file and read the array.
# Sets the array "collector" to the JVM options that select the garbage collector: the serial one, unless the user has chosen another.
# The JVM refuses to start when two collectors are selected.

may_choose_collector() { # options, depth of files; a file that cannot be read here may choose one too
  local word words file
  [[ $1 =~ (\+Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)|-UseSerial)GC|AggressiveHeap ]] && return 0
  [[ $1 =~ @|-XX:(Flags|VMOptionsFile)= ]] || return 1
  read -r -d '' -a words <<<"${1//[\"\']/}"
  for word in "${words[@]}"; do
    case $word in
      @*) file=${word#@} ;;
      -XX:Flags=* | -XX:VMOptionsFile=*) file=${word#*=} ;;
      *) continue ;;
    esac
    [[ -f $file && -r $file && $2 -lt 3 ]] || return 0
    may_choose_collector "$(sed '/^[[:space:]]*#/d' <"$file")" $(($2 + 1)) && return 0
  done
  return 1
}

if may_choose_collector "${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-} ${KVORUM_JVM_OPTIONS:-}" 0; then
  collector=()
else
  collector=(-XX:+UseSerialGC -Dkvorum.collector.default=true) # LargeMember may replace only the default.
fi

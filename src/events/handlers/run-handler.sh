# shellcheck shell=dash
# Arguments: resident|once COMMAND...
# Handlers are the first to be killed when memory is short, leave no core files, and have a process
# limit. That limit is generous, because it counts one uid across all nodes on the engine.
umask 007; echo 500 2>/dev/null >/proc/self/oom_score_adj; ulimit -c 0; ulimit -p 1024
if [ "$1" = resident ]; then shift; exec "$@"; fi
# After a run, kill every process of its uid, even one that started its own session. `kill -1`
# spares the shell itself.
shift; "$@"; status=$?; kill -KILL -1 2>/dev/null; exit $status

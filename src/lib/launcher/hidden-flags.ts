// Node.js takes `--env-file` for itself even after the script's name, and early releases of 20
// and 22 even after `--`. So a launcher hides the flag behind a prefix, which the command removes.

const PREFIX = 'serfnode:'

/** A line for `sh`, which rewrites its arguments. `bin/serfnode.mjs` has a copy. */
export const HIDE_FLAGS = `for _sn do shift; case $_sn in --env-file*) _sn=${PREFIX}$_sn; esac; set -- "$@" "$_sn"; done`

export const revealFlag = (word: string): string =>
  word.startsWith(`${PREFIX}--env-file`) ? word.slice(PREFIX.length) : word

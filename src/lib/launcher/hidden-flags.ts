// Node.js takes `--env-file` for itself even after the script's name, and early releases of 20
// and 22 even after `--`. So a launcher hides the flag behind a prefix, which the command removes.
// The launchers are `bin/serfnode.mjs` and `src/operations/plugin/hide-flags.sh`.

const PREFIX = 'serfnode:'

export const revealFlag = (word: string): string =>
  word.startsWith(`${PREFIX}--env-file`) ? word.slice(PREFIX.length) : word

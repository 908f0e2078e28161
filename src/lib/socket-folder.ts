import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * A socket's path has at most 103 bytes on macOS. Our folder and name take up to 26, and ssh appends
 * 17 for a temporary name. ssh also splits its options at spaces, and expands `%` in them.
 */
const FIT_FOR_SOCKETS = /^\/[\w./-]{0,59}$/

/** Creates a private folder for a socket of ssh or ssh-agent, whose name has up to 5 characters. */
export const makeSocketFolder = (base = tmpdir()): Promise<string> =>
  mkdtemp(join(FIT_FOR_SOCKETS.test(base) ? base : '/tmp', 'serfnode-ssh-'))

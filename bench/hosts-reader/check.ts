/** The ways in which a read of the hosts file can be corrupt. */
export type HostsFileFault = 'empty' | 'no localhost' | 'half a line' | 'wrong address'

const MANAGED_LINE =
  /^(?:(\d+\.\d+\.\d+\.\d+) (?:\S+\.node\.serf )?(\S+) *|# begin: names of the cluster *| *|# end *)# kept by serfnode$/

/** Checks one read. A line that is neither a valid managed line nor in `foreign` is torn. */
export const findFault = (
  text: string,
  foreign: ReadonlySet<string>,
  lookup: (name: string) => string | undefined,
): HostsFileFault | undefined => {
  if (text === '') return 'empty'
  if (!/^127\.0\.0\.1\s+localhost$/m.test(text)) return 'no localhost'
  if (!text.endsWith('\n')) return 'half a line'
  // Trailing blank lines are padding, which the agent writes first when the file grows.
  for (const line of text.trimEnd().split('\n')) {
    if (foreign.has(line)) continue
    const [, address, name] = MANAGED_LINE.exec(line) ?? []
    if (!MANAGED_LINE.test(line)) return 'half a line'
    if (name !== undefined && lookup(name) !== address) return 'wrong address'
  }
  return undefined
}

// Serfnode works beside the previous release, and refuses anything older.
import type { Advice } from '../../lib/steps.ts'

export const VERSION_FLOOR = '1.18.0'

/** The engine label in a host's record with its version of Serfnode. */
export const VERSION_LABEL = 'io.serfnode.version'

const toRank = (version: string): number =>
  version
    .split('.')
    .reduce((rank, part, index) => rank + Number.parseInt(part, 10) / 1000 ** index, 0)

/** `dev`, the version of an image that was built by hand, is neither newer nor older than another. */
export const isNewerVersion = (version: string, than: string): boolean =>
  toRank(version) > toRank(than)

/** The oldest hosts tell no version. */
export const isBelowFloor = (version: string | undefined): boolean =>
  !version || isNewerVersion(VERSION_FLOOR, version)

/** By the host's record, which keeps that version until its node is replaced. */
export const isOldHost = (host: { engineLabels: Record<string, string> } | undefined): boolean =>
  host !== undefined && isBelowFloor(host.engineLabels[VERSION_LABEL])

export const describeOldHosts = (
  names: readonly string[],
  addresses: readonly string[] = ['ssh://USER@HOST'],
): Required<Advice> => ({
  text: `the Serfnode on ${names.join(', ')} is older than ${VERSION_FLOOR}, and cannot work beside this one`,
  steps: [
    { text: 'run on that host, and on every other as old', command: 'docker stop serfnode-host' },
    ...addresses.map((address) => ({
      text: addresses.length > 1 ? 'then' : 'then for each',
      command: `serfnode -H ${address} upgrade`,
      is_local: true,
    })),
  ],
})

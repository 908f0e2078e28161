import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { findStoredCopy } from '../../runtime/mounts/stored-copies.ts'
import type { ReleaseView } from '../../views/release-view.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'

/** Throws CommandError `not-found` if all replicas would need a copy that no reachable host has. */
export const assertFilesExist = async (
  { host, cluster }: ClusterConnection,
  { service, number, restore }: ReleaseView,
): Promise<void> => {
  for (const { path, copy, hosts } of restore?.files ?? []) {
    if (hosts.length > 0) continue
    // An engine that does not answer is no reason to refuse a rollback.
    const answers = toHostEngines(host, cluster).map(({ docker }) =>
      findStoredCopy(docker, copy).catch(() => true),
    )
    if ((await Promise.all(answers)).some(Boolean)) continue
    throw new CommandError(
      'not-found',
      `${service}: no reachable host has ${path} of release ${number} any more`,
      {
        hint: [
          {
            text: 'nothing was rolled back; check out that version, and run',
            command: 'serfnode up',
          },
        ],
      },
    )
  }
}

/** Serfnode never changes a user's files. */
export const listUnrestoredFiles = ({ service, restore }: ReleaseView): string[] =>
  (restore?.files ?? []).flatMap(({ path, hosts }) =>
    hosts.length > 0
      ? `${service}: only the copy of ${path} is rolled back; on the host that has the path itself, restore it yourself`
      : [],
  )

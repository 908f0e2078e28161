// The progress events of `up` and `down`. The hosts do their work, so the command looks at the
// engines before and after it.

import type { HostClient } from '../../connect/api/host-client.ts'
import { recordChange } from '../../lib/terminal/resource-change.ts'
import type { OperationContext } from '../context.ts'
import { diffSnapshots } from './diff-snapshots.ts'
import { takeSnapshot } from './take-snapshot.ts'

type TrackedProject = {
  name: string
  host: HostClient | undefined
  /** For `up`: the services that it stores, and those of them whose scheduling alone changes. */
  deployed?: readonly string[]
  configured?: readonly string[]
}

/** Returns a function that records the changes since now. Without `--progress json` nothing is read. */
export const trackChanges = async (
  project: TrackedProject,
  context: OperationContext,
): Promise<() => Promise<void>> => {
  if (!context.err.record) return async () => {}
  const { name, host, deployed = [], configured = [] } = project
  const before = await takeSnapshot(name, host, context)
  return async () => {
    const after = await takeSnapshot(name, host, context)
    for (const change of diffSnapshots(before, after, { deployed, configured }))
      recordChange(context.err, change)
  }
}

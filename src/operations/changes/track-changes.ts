// The progress events of `up` and `down`. The hosts do their work, so the command looks at the
// engines before and after it.

import type { HostClient } from '../../connect/api/host-client.ts'
import { recordChange } from '../../lib/terminal/resource-change.ts'
import type { OperationContext } from '../context.ts'
import { keepsReleases } from '../releases/read-releases.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { diffSnapshots } from './diff-snapshots.ts'
import { takeSnapshot } from './take-snapshot.ts'

type TrackedProject = {
  name: string
  host: HostClient | undefined
  /** What `up` is about to store, and its option. */
  specs?: Specs
  recreate?: boolean | undefined
}

/** Returns a function that records the changes since now. Without `--progress json` nothing is read. */
export const trackChanges = async (
  project: TrackedProject,
  context: OperationContext,
): Promise<() => Promise<void>> => {
  if (!context.err.record) return async () => {}
  const { name, host, specs = {} } = project
  const [before, configured] = await Promise.all([
    takeSnapshot(name, host, context),
    findConfigured(project),
  ])
  return async () => {
    const after = await takeSnapshot(name, host, context)
    for (const change of diffSnapshots(before, after, { deployed: Object.keys(specs), configured }))
      recordChange(context.err, change)
  }
}

const findConfigured = async ({
  name,
  host,
  specs,
  recreate,
}: TrackedProject): Promise<string[]> => {
  if (!host || !specs || !keepsReleases(await host.hosts())) return []
  const preview = await host
    .post(`/v1/projects/${name}/preview`, { services: specs, recreate })
    // `up` meets the same refusal, unless it first removes the orphan that causes it.
    .catch(() => undefined)
  return preview?.services.flatMap((each) => (each.action === 'configure' ? each.name : [])) ?? []
}

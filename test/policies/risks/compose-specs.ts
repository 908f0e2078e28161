// The specs that `up` on the host h1 makes of a project, without an engine.
import { withPaths } from '../../../src/operations/mounts/apply-plans.ts'
import { listPlacedMounts } from '../../../src/operations/mounts/observe-mounts.ts'
import type { PathFacts } from '../../../src/operations/mounts/path-facts.ts'
import { planHostPath } from '../../../src/operations/mounts/plan-host-path.ts'
import { planProjectFile } from '../../../src/operations/mounts/plan-project-file.ts'
import { EMPTY_FOLDER_HASH, type PathScan } from '../../../src/runtime/mounts/probe/scan-path.ts'
import type { LoadedProject } from '../../../src/spec/compose/load/open-project.ts'
import { isProjectFile } from '../../../src/spec/compose/project-paths.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import type { Specs } from '../../../src/spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { IMAGE } from '../../spec/compose/load-project.ts'

/** A small path with content: a file if its name has an extension. */
export const guessScan = (source: string): PathScan => ({
  type: /[^/]\.[a-z]{2,}$/.test(source) ? 'file' : 'folder',
  hasContent: true,
  hash: EMPTY_FOLDER_HASH,
})

/** As releases before 1.6 made them. */
export const toSpecsWithoutPaths = (project: LoadedProject): Specs =>
  Object.fromEntries(
    Object.entries(project.services).map(([name, service]) => {
      const image = { ...IMAGE, volumes: service.image === IMAGE_WITH_VOLUME ? ['/data'] : [] }
      return [name, toServiceSpec(project, name, { files: [], image })]
    }),
  )

export const toSpecs = (project: LoadedProject, scan: (source: string) => PathScan): Specs => {
  const specs = toSpecsWithoutPaths(project)
  const mounts = listPlacedMounts(project, specs)
  const scans = new Map(mounts.map(({ source }) => [source, scan(source)]))
  const facts: PathFacts = {
    project: project.name,
    directory: project.source.directory,
    self: 'h1',
    isOnHost: true,
    names: new Map(),
    hosts: new Map([['h1', { scans, notes: [] }]]),
    local: scans,
    deployed: [],
  }
  return Object.fromEntries(
    Object.entries(specs).map(([name, spec]) => {
      const plans = mounts
        .filter(({ service }) => service === name)
        .map((mount) => (isProjectFile(mount) ? planProjectFile : planHostPath)(mount, facts))
      return [name, withCapabilityConstraints(withPaths(spec, plans))]
    }),
  )
}

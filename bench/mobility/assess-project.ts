// Deploys a project on simulated hosts, and asks the rules of `move` which services could leave theirs.
import { readFile } from 'node:fs/promises'
import { splitServiceKey } from '../../src/lib/replica-key.ts'
import { checkMovable, checkTarget } from '../../src/policies/custody/check-target.ts'
import { listDriverVolumes } from '../../src/policies/risks/data-causes.ts'
import { findRisks } from '../../src/policies/risks/find-risks.ts'
import { MISSING, scanPath } from '../../src/runtime/mounts/probe/scan-path.ts'
import { listLinkedServices, listSpecs } from '../../src/scheduler/custody/data-unit.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { type LoadedProject, openProject } from '../../src/spec/compose/load/open-project.ts'
import { isWithin } from '../../src/spec/container/mount-path.ts'
import type { Specs } from '../../src/spec/service/service-spec.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { createDiagnostics } from '../../src/spec/yaml/config-error.ts'
import type { Risk } from '../../src/views/schema/risk.ts'
import type { RiskCode } from '../../src/views/text/risk-texts.ts'
import { guessScan, toSpecs, toSpecsWithoutPaths } from '../../test/policies/risks/compose-specs.ts'
import { createSimulation } from '../../test/scheduler/simulation.ts'
import { type Advice, FILE_ADVICE, HOST_LABELS, LABEL_ADVICE } from './apply-advice.ts'

const MAX_ROUNDS = 5

/** `bound`: the services that cannot leave, each as `NAME: CAUSES`. */
type Assessment = { bound: string[]; risks: Risk[] }

export const assessProject = async (folder: string) => {
  const project = await readProject(folder)
  const before = assess(toSpecsWithoutPaths(project))
  const written = assess(toCurrentSpecs(project))
  const advised = follow(FILE_ADVICE, project, written)
  const labelled = follow(LABEL_ADVICE, project, advised)
  return { services: Object.keys(project.services).length, before, written, advised, labelled }
}

const readProject = async (folder: string): Promise<LoadedProject> => {
  const diagnostics = createDiagnostics()
  const project = await openProject({
    folder,
    env: { PWD: folder },
    home: '/home/user',
    diagnostics,
    skipsEnvFiles: true,
    readFile: (path) => readFile(path, 'utf8').catch(() => undefined),
  })
  diagnostics.throwIfAny()
  if (project?.source.directory !== folder) throw new Error(`${folder} has no Compose file`)
  return project
}

/** Paths outside the project's folder are not looked at. */
const toCurrentSpecs = (project: LoadedProject): Specs =>
  toSpecs(project, (source) => {
    const scan = isWithin(source, project.source.directory) ? scanPath(source, true) : MISSING
    return scan.hasContent ? scan : guessScan(source)
  })

const follow = (advice: Advice, project: LoadedProject, start: Assessment): Assessment => {
  let current = start
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const before = JSON.stringify(project)
    for (const risk of current.risks) advice[risk.code as RiskCode]?.(project, risk)
    if (JSON.stringify(project) === before) break
    current = assess(toCurrentSpecs(project))
  }
  return current
}

const assess = (specs: Specs): Assessment => {
  const sim = createSimulation(2)
  for (const host of sim.hosts) {
    Object.assign(host, { engineLabels: capabilityLabels(), memory: 1e12, wakeAt: 0 })
    sim.on('h1', (table, view) => updateHostSpec(table, view, host.id, { labels: HOST_LABELS }))
  }
  sim.run(1_000)
  // The simulated hosts have only two cores, and their size is not what is measured.
  const unreserved = Object.entries(specs).map(([name, spec]) => [
    name,
    { ...spec, placement: { ...spec.placement, cpus: 0 } },
  ])
  sim.up('h1', Object.fromEntries(unreserved))
  sim.run(2_000)
  const view = sim.host('h1').view!
  const risks = findRisks(view, 0)
  const bound = [...view.state.services].flatMap(([key, { spec }]) =>
    canLeave(key, view) ? [] : `${nameOf(key)}: ${spec.is_job ? 'a job' : listCauses(key, risks)}`,
  )
  return { bound, risks }
}

const nameOf = (serviceKey: string): string => splitServiceKey(serviceKey)[1]

/** h1 is where `up` ran, so whatever is bound is bound to it. */
const canLeave = (serviceKey: string, view: ClusterView): boolean => {
  const unit = listLinkedServices(view.state, [serviceKey])
  const specs = listSpecs(view.state, unit)
  if (specs.every(({ placement }) => placement.is_global)) return true
  const obstacle = checkMovable(view.state, unit) ?? checkTarget(view, unit, 'h1', 'h2')
  return obstacle === undefined && specs.flatMap(listDriverVolumes).length === 0
}

const listCauses = (serviceKey: string, risks: readonly Risk[]): string =>
  risks
    .filter(({ services, code }) => services.includes(serviceKey) && code !== 'no-standby')
    .map(({ code, subject = '', sources }) => {
      const cause = `${code} ${subject}`.trim()
      return sources.includes(serviceKey) ? cause : `tied to ${sources.map(nameOf)} (${cause})`
    })
    .join(', ')

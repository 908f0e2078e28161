// A Compose file on simulated hosts.
import assert from 'node:assert/strict'
import { findRisks } from '../../../src/policies/risks/find-risks.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { loadProject } from '../../spec/compose/load-project.ts'
import { simulateCustody } from '../custody/simulated-custody.ts'
import { guessScan, toSpecs } from './compose-specs.ts'

export type ComposeFile = { services: Record<string, object>; volumes?: object; networks?: object }

export const standby = (policy: unknown) => ({ 'x-serfnode': { standby: policy } })

/** What the advice says. */
export const WITH_FAILOVER = standby({ every: '5m', failover: { max_loss: '15m' } })

export const constrained = (...constraints: string[]) => ({
  deploy: { placement: { constraints } },
})

export const app = (keys: object, rest: object = {}): ComposeFile => ({
  services: { app: keys },
  ...rest,
})

export const loadSpecs = async (file: ComposeFile) => {
  const services = Object.entries(file.services).map(([name, keys]) => [
    name,
    { image: 'app', ...keys },
  ])
  const project = await loadProject(
    JSON.stringify({ ...file, services: Object.fromEntries(services) }),
  )
  return toSpecs(project, (source) => ({
    ...guessScan(source),
    isTooLarge: source.endsWith('/videos'),
  }))
}

export const openCluster = async (hosts = 3) => {
  const sim = await simulateCustody({}, { hosts })
  const risks = () => {
    const { view, table } = sim.hosts.find(({ isOn }) => isOn)!
    return findRisks(view!, table.now())
  }
  const causes = (): string[] =>
    risks().map(({ code, subject = '' }) => `${code} ${subject}`.trim())
  return {
    ...sim,
    risks,
    causes,
    deploy: async (file: ComposeFile): Promise<void> => {
      sim.up('h1', await loadSpecs(file))
      await sim.run(15_000)
    },
    setHost: (id: string, changes: object): void =>
      sim.on('h1', (table, view) => updateHostSpec(table, view, id, changes)),
    /** No risk is reported, and the services do run again after their host has died. */
    assertSurvives: async (...names: string[]): Promise<void> => {
      assert.deepEqual(causes(), [])
      sim.ledger.maxLoss = 900_000
      sim.host(sim.where(names[0]!)[0]!).kill()
      await sim.until(() => names.every((name) => sim.where(name).length > 0), 400_000)
    },
  }
}

// What operators ordinarily do to the service `db`, in the steps that the commands take.
import { describeError } from '../../../src/lib/errors.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { down } from '../simulated-policies.ts'
import type { CustodySimulation } from './simulated-custody.ts'

/** Like `volume copy`. Resolves to the reason if it fails. */
export const copyNow = async (sim: CustodySimulation, id = 'h1', isForced = false) => {
  const [confirm, series] = [sim.ledger.beginCopy(), sim.record(id).standbys.at(-1)]
  let isDone = false
  const result = sim
    .ask(id, (custodian, view) => custodian.copy(view, series?.id ?? '', isForced))
    .then(confirm, describeError)
    .finally(() => {
      isDone = true
    })
  await sim.until(() => isDone)
  return result
}

/** Like `docker stop`, which asks for no copy. */
export const stopContainer = async (sim: CustodySimulation, id = 'h1', name = 'db') => {
  const host = sim.host(id)
  const stop = { isStopped: true, stoppedAt: host.table.now() }
  Object.assign(host.containers.get(`shop/${name}/1`)!, stop)
  host.wakeAt = 0
  sim.ledger.isStopped = sim.hosts.every((other) => sim.canReach(host, other))
  await sim.run(1_000)
}

export const startContainers = (sim: CustodySimulation): void => {
  sim.ledger.isStopped = false
  for (const host of sim.hosts) {
    for (const container of host.containers.values())
      if (container.isStopped) Object.assign(container, { isStopped: false, upAt: undefined })
    host.wakeAt = 0
  }
}

export const takeDown = async (sim: CustodySimulation, id = 'h1'): Promise<void> => {
  down(sim, id)
  await sim.run(3_000)
  sim.ledger.isStopped = true
}

export const rollBack = (sim: CustodySimulation, id = 'h1'): void =>
  sim.on(id, (table, view) => rollbackService(table, view, 'shop/db'))

export const deleteStandbyCopies = (sim: CustodySimulation, id = 'h2'): void => {
  for (const name of sim.host(id).data) if (name.includes('.standby-')) sim.disk(id).remove(name)
}

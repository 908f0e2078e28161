// @test tier=fast

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deleteServices, scaleServices } from '../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { rebalance } from '../../src/scheduler/rebalance.ts'
import { isSyncing } from '../../src/scheduler/view.ts'
import { afterJob, job, serviceOn } from './job-fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const [SEEDS, EVENTS] = [60, 30]
const VERSIONS = { job: 'aaaaaaaa', bad: 'bbbbbbbb', slow: 'cccccccc' }

const project = (image: keyof typeof VERSIONS) => ({
  migrate: job(image, { version: VERSIONS[image], replicas: 2 }),
  web: afterJob({ version: VERSIONS[image] }),
})

const jobStarts = (sim: Simulation): string[] =>
  sim.startedVersions.filter((start) => start.startsWith('shop/migrate/'))

/** Faults, and commands on any host that takes them. Returns the number of `up`s. */
const disturb = (sim: Simulation): number => {
  let ups = 0
  const choose = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(sim.random() * items.length)]!
  const pick = () => choose(sim.hosts)
  const command = (write: Parameters<Simulation['on']>[1]) => () => {
    const { id, isOn, view } = pick()
    if (isOn && view && !isSyncing(view)) sim.on(id, write)
  }
  const up = command((_, { self }) => {
    sim.up(self, project(choose(['job', 'job', 'bad', 'slow'] as const)))
    ups++
  })
  const events = [
    up,
    up,
    up,
    command((table, view) => {
      if (view.state.services.get('shop/migrate')?.deleting !== undefined) return
      if (view.state.services.has('shop/migrate'))
        scaleServices(table, view, 'shop', { migrate: choose([0, 2, 3]) })
    }),
    command((table, view) => deleteServices(table, view, 'shop')),
    command((table, view) =>
      updateHostSpec(table, view, view.self, { drained: sim.random() < 0.5 }),
    ),
    command(rebalance),
    () => pick().kill(),
    () => sim.hosts.find(({ isOn }) => !isOn)?.boot(),
    // A new node, beside containers that keep running.
    () => pick().boot(),
    () => Object.assign(pick(), { wakeAt: 0 }).containers.clear(),
    () => sim.partition({ side: [pick().id], isOneWay: sim.random() < 0.5 }),
    () => sim.partition({ side: [] }),
    () => Object.assign(pick(), { skewMs: Math.round((sim.random() - 0.5) * 1e9) }),
  ]
  for (let count = 0; count < EVENTS; count++) {
    choose(events)()
    sim.run(choose([300, 2_000, 12_000]) * sim.random())
  }
  return ups
}

const heal = (sim: Simulation): void => {
  sim.partition({ side: [] })
  for (const host of sim.hosts) if (!host.isOn) host.boot()
  sim.run(25_000)
  for (const { id } of sim.hosts) {
    sim.on(id, (table, view) => updateHostSpec(table, view, id, { drained: false }))
  }
  sim.run(65_000)
}

test(`a run starts at most once through ${SEEDS * EVENTS} faults and commands, and the next up runs`, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const sim = createSimulation(1 + (seed % 4), seed)
    const ups = disturb(sim)
    heal(sim)
    const starts = jobStarts(sim)
    assert.deepEqual(starts, [...new Set(starts)], `seed ${seed}`)
    assert.ok(new Set(starts.map((start) => start.split(' ')[1])).size <= ups, `seed ${seed}`)
    for (const name of ['migrate', 'web']) {
      assert.match(
        serviceOn(sim, 'h1', name)?.state ?? 'absent',
        /ready|failed|absent/,
        `seed ${seed}`,
      )
    }

    sim.up('h1', project('job'))
    sim.run(10_000)
    const { state, wanted } = serviceOn(sim, 'h1', 'migrate')
    assert.deepEqual(
      [state, jobStarts(sim).length - starts.length, serviceOn(sim, 'h1', 'web').state],
      ['ready', wanted, 'ready'],
      `seed ${seed}`,
    )
  }
})

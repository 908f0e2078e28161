import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { refreshServiceFiles } from '../../src/scheduler/desired-state.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from './simulation.ts'

const key = (content: string) => ({ path: '/key', content, uid: 7, gid: 8, mode: 0o440 })
const web = spec({ files: [key('old')] })

const deployAndRefresh = () => {
  const sim = createSimulation(2)
  sim.up('h1', { web })
  sim.run(3_000)
  const contents = [
    { path: '/key', content: 'new' },
    { path: '/unknown', content: 'x' },
  ]
  sim.on('h1', (table, view) => refreshServiceFiles(table, view, 'shop/web', contents))
  sim.run(3_000)
  return { sim, stored: () => sim.host('h2').view?.state.services.get('shop/web')?.spec }
}

describe('new content for the files of a service', () => {
  test('reaches the other hosts without a new version, and adds no file', () => {
    assert.deepEqual(deployAndRefresh().stored(), { ...web, files: [key('new')] })
  })

  test('is undone by an up with the old content, which recreates the containers once', () => {
    const { sim, stored } = deployAndRefresh()
    for (const _ of [1, 2]) {
      sim.up('h1', { web })
      sim.run(5_000)
    }
    assert.deepEqual(stored()?.files, web.files)
    assert.equal(sim.starts.length, 2)
  })
})

// @test tier=slow needs=compose

import assert from 'node:assert/strict'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { tryRun } from '../../../scripts/setup/run.ts'
import { compareWithCompose, type RunProgram } from '../../support/differential/compare.ts'
import { formatDifference } from '../../support/differential/differences.ts'
import { type OtherEngine, startOtherEngine } from '../../support/engines/start.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'

const PROJECTS = join(import.meta.dirname, 'projects')

/** The number of containers of each project that every supported engine can create. */
const PORTABLE_PROJECTS = { values: 12, limits: 10, mounts: 7, networks: 10 }

const assertAgreement = async (run: RunProgram, folder: string, containers: number) => {
  const withBase: RunProgram = (line) => run(['env', `BASE=${BASE}`, ...line])
  const result = await compareWithCompose(withBase, { folder })
  assert.deepEqual(result.differences.map(formatDifference), [])
  assert.equal(result.containers, containers)
}

describe("Serfnode and Compose on this machine's engine", { skip: noLab() }, () => {
  let lab: Lab
  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    await lab.host('h1').exec(['cp', '-r', PROJECTS, '/srv'])
  })
  after(() => lab?.close())

  for (const [name, containers] of Object.entries(PORTABLE_PROJECTS)) {
    test(`create the same containers for the project ${name}`, () =>
      assertAgreement(lab.host('h1').tryExec, `/srv/projects/${name}`, containers))
  }
})

describe('Serfnode and Compose on the engine of Debian 13', { skip: noLab() }, () => {
  let engine: OtherEngine
  const run: RunProgram = ([program = '', ...args]) =>
    tryRun(program, args, { env: { DOCKER_HOST: engine.host }, timeoutMs: 300_000 })
  before(async () => {
    engine = await startOtherEngine('debian-13')
    await cp(PROJECTS, engine.folder, { recursive: true })
  })
  after(() => engine?.close())

  for (const [name, containers] of Object.entries({ ...PORTABLE_PROJECTS, 'newer-engine': 1 })) {
    test(`create the same containers for the project ${name}`, () =>
      assertAgreement(run, join(engine.folder, name), containers))
  }
})

// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createChildControl } from '../../../src/runtime/children/child-control.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { InjectedFile } from '../../../src/spec/types.ts'
import { untilEqual } from '../../support/eventually.ts'
import { docker, sleeper, startStandIn, sweep } from '../stand-in-node.ts'

const SUITE = 'files'
const KEY = '/run/secrets/key'

const secret = (rest: Partial<InjectedFile> = {}): InjectedFile => ({
  path: KEY,
  content: Buffer.from('one'),
  uid: 7,
  gid: 8,
  mode: 0o440,
  ...rest,
})

const shell = async (container: string, script: string): Promise<string> =>
  (await docker.exec(container, { cmd: ['sh', '-c', script] })).stdout.trim()

const fileVolumeOf = async (container: string): Promise<string> =>
  (await docker.inspectContainer(container)).Config.Labels[LABEL.files] ?? assert.fail('none')

const hasVolume = async (name: string): Promise<boolean> =>
  (await docker.listVolumes()).some(({ Name }) => Name === name)

describe("a child's secret", () => {
  before(() => sweep(SUITE))
  after(() => sweep(SUITE))

  test('works with read_only and a tmpfs, is not passed on, and goes with the child', async () => {
    const node = await startStandIn(SUITE)
    const run = node.supervise([
      sleeper('app', { read_only: true, tmpfs: { '/run': '' }, files: [secret()] }),
      sleeper('sibling', { volumes_from: ['app'] }),
    ])
    await run.until('sibling', { state: 'running' })
    const app = `app_app_${node.name}`
    assert.equal(await shell(app, `cat ${KEY}; stat -c ' %u:%g %a' ${KEY}`), 'one 7:8 440')
    assert.deepEqual((await docker.inspectContainer(`sibling_app_${node.name}`)).Mounts, [])

    const volume = await fileVolumeOf(app)
    await run.end()
    const next = node.supervise([])
    await untilEqual(() => hasVolume(volume), false)
    await next.end()
  })

  test('of a container that a user has removed is removed too', async () => {
    const node = await startStandIn(SUITE)
    const run = node.supervise([sleeper('app', { read_only: true, files: [secret()] })])
    await run.until('app', { state: 'running' })
    const app = `app_app_${node.name}`
    const volume = await fileVolumeOf(app)
    await docker.removeContainer(app, { force: true })
    await untilEqual(() => hasVolume(volume), false)
    await untilEqual(() => shell(app, `cat ${KEY}`), 'one')
    await run.end()
  })

  for (const read_only of [false, true]) {
    test(`is read again at each start${read_only ? ', with read_only' : ''}`, async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'sntest-files-'))
      t.after(() => rm(folder, { recursive: true }))
      const source = join(folder, 'key')
      await writeFile(source, 'one')
      const node = await startStandIn(SUITE)
      const children = [sleeper('app', { read_only, files: [secret({ source })] })]
      const run = node.supervise(children)
      await run.until('app', { state: 'running' })
      const app = `app_app_${node.name}`

      await writeFile(source, 'two')
      await docker.killContainer(app)
      await untilEqual(() => shell(app, `cat ${KEY}`), 'two')

      await writeFile(source, 'three')
      await createChildControl({ docker, owner: node.id, children }).restart('app')
      assert.equal(await shell(app, `cat ${KEY}`), 'three')
      await run.end()
    })
  }
})

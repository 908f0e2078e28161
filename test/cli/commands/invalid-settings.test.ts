// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { docker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { createEngineFixture } from '../engine-fixture.ts'

const { cluster, folder, ok, container: name, end } = createEngineFixture('cli-wrong')
after(end)

test('ps shows the settings error of a node that exits at every start', async () => {
  const file = join(folder, 'mistake.yml')
  await writeFile(file, 'children:\n  app: {image: x, enviroment: {A: b}}\n')
  const socket = ['-v', '/var/run/docker.sock:/var/run/docker.sock']
  const yaml = ['-v', `${file}:/serfnode.yml:ro`, '--restart', 'unless-stopped']
  const label = ['--label', `io.serfnode.test=${cluster}`]
  await docker('run', '-d', '--name', name('wrong'), ...label, ...socket, ...yaml, IMAGE)
  await eventually(async () => {
    const nodes = JSON.parse(await ok('ps', '--json'))
    const node = nodes.find(({ container }: { container: string }) => container === name('wrong'))
    assert.match(node.warnings.join(), /serfnode\.yml:2:.*enviroment/)
  })
})

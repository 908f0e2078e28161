// @test tier=slow needs=docker,example:mysql-nginx alone

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join, resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { docker, tryDocker } from '../../support/docker.ts'
import { inventory } from '../../support/inventory.ts'

const ROOT = resolve(import.meta.dirname, '../../..')
const NAMES = ['mysql', 'web1', 'web2']

/** `npm run demo -- ARGS`. */
const demo = async (...args: string[]): Promise<string> => {
  const program = [join(ROOT, 'scripts/with-deps.mjs'), 'scripts/demo.ts', ...args]
  const result = await promisify(execFile)(process.execPath, program, {
    cwd: ROOT,
    timeout: 600_000,
  })
  return result.stdout
}

const FILTERS = NAMES.flatMap((name) => ['--filter', `name=^/${name}$`])

const existingContainers = async (): Promise<string[]> => {
  const names = await docker('ps', '-a', '--format', '{{.Names}}', ...FILTERS)
  return names.split('\n').filter(Boolean)
}

// Do not disturb a demo that somebody is running.
const inUse = await existingContainers()
const skip = inUse.length > 0 ? `there are containers named ${inUse.join(', ')}` : false

describe('npm run demo', { skip }, () => {
  let inventoryBefore: string[] = []
  before(async () => {
    inventoryBefore = await inventory()
  })
  after(() => demo('--stop'))

  test('starts the cluster and prints a report', async () => {
    const report = await demo()
    assert.match(report, /mysql-\w{6}\s+mysql\s+up/)
    assert.equal(report.match(/web-\w{6}\s+web\s+up/g)?.length, 2)
    const [, address] = /in app_app_web2: mysql -> ([\d.]+)/.exec(report) ?? []
    const page = `"db_address": "${address}", "hits": 1`
    assert.equal(report.split(page).length - 1, 2, 'written through one node, read through another')
    assert.match(report, /npm run demo -- --stop/)
  })

  test('leaves running containers alone on a second run', async () => {
    const ids = () => docker('ps', '-q', ...FILTERS, '--filter', 'name=_app_(mysql|web[12])$')
    const running = await ids()
    assert.equal(running.split('\n').length, 8)
    const report = await demo()
    assert.match(report, /"hits": 2/)
    assert.equal(await ids(), running)
  })

  test('leaves nothing behind when stopped, even after a node was removed', async () => {
    await docker('rm', '-f', 'web2')
    assert.match(await demo('--stop'), /images are kept/)
    assert.deepEqual(await inventory(), inventoryBefore)
  })

  test('does not touch a foreign container with one of its names', async () => {
    await docker('create', '--name', 'web1', '--label', 'io.serfnode.test=demo', 'serfnode')
    try {
      await assert.rejects(demo(), /a container named web1 is not the demo's/)
      await demo('--stop')
      assert.deepEqual(await existingContainers(), ['web1'])
    } finally {
      await tryDocker(['rm', '-fv', 'web1'])
    }
  })
})

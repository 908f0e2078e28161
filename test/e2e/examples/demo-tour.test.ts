// @test tier=slow needs=docker,example:mysql-nginx alone

import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { docker, tryDocker } from '../../support/docker.ts'
import { normalizeOutput, ROOT, readTour, runDocCommand, snippet } from '../../support/docs.ts'
import { untilEqual } from '../../support/eventually.ts'

const GUIDE = readFileSync(join(ROOT, 'examples/mysql-nginx/README.md'), 'utf8')

const MY_NODE = join(ROOT, 'my-node')
const DATA = 'serfnode-example-mysql-data'

/** Leftovers of a reader who followed the guide, which its commands would change or remove. */
const findConflicts = async (): Promise<string[]> => {
  const list = async (kind: string, ...args: string[]): Promise<string[]> =>
    (await docker(...args)).split('\n').flatMap((name) => (name ? `${kind} ${name}` : []))
  const names = ['mysql', 'web1', 'web2', 'first'].flatMap((name) => [
    '--filter',
    `name=^/${name}$`,
  ])
  const containers = ['ps', '-a', '--format', '{{.Names}}']
  const conflicts = [
    ...(await list('container', ...containers, ...names)),
    ...(await list('container', ...containers, '--filter', 'label=io.serfnode.cluster=demo')),
    ...(await list('volume', 'volume', 'ls', '-q', '--filter', `name=^${DATA}$`)),
    ...(await list('image', 'images', '--format', '{{.Repository}}', 'my_serfnode')),
    ...(existsSync(MY_NODE) ? [`folder ${MY_NODE}`] : []),
  ]
  return [...new Set(conflicts)]
}

const succeeds = async (command: string): Promise<string> => {
  const { code, output } = await runDocCommand(command)
  assert.equal(code, 0, `${command}: exit ${code}: ${output}`)
  return output
}

describe('the tour of the demo', () => {
  let isOurs = false
  before(async () => {
    const found = await findConflicts()
    const hint = 'remove them (npm run demo -- --stop) or rename them, then try again'
    assert.deepEqual(found, [], `may be in use, and are left alone: ${found.join(', ')}; ${hint}`)
    isOurs = true
    await succeeds('npm run demo')
  })
  after(async () => {
    if (!isOurs) return
    await tryDocker(['rm', '-fv', 'first'])
    await tryDocker(['rmi', 'my_serfnode'])
    rmSync(MY_NODE, { recursive: true, force: true })
    await runDocCommand('npm run demo -- --stop')
  })

  const tour = readTour(GUIDE)
  test('has a tour', () => assert.ok(tour.length >= 8))

  for (const { command, output } of tour) {
    test(`shows the real output of: ${command}`, async () => {
      // The output settles shortly after the cluster has come up.
      await untilEqual(
        async () =>
          (await succeeds(command)).split('\n').map(normalizeOutput).filter(Boolean).sort(),
        output.map(normalizeOutput).filter(Boolean).sort(),
      )
    })
  }

  test('builds and runs a node image, command by command', async () => {
    const commands = ['Build and start', 'Stop or remove a node'].flatMap((heading) =>
      snippet('nodes/running.md', heading, 'sh').trimEnd().split('\n'),
    )
    for (const command of commands) await succeeds(`npx ${command}`)
    assert.equal(await docker('ps', '-aq', '--filter', 'name=^/first$'), '')
  })

  test('provides the command on a host that has only Docker', async () => {
    const commands = snippet('reference/installation.md', 'On a host that has only Docker', 'sh')
    assert.match(await succeeds(commands), /mysql-/)
  })

  test('stops the demo and leaves nothing behind', async () => {
    await succeeds('npm run demo -- --stop')
    assert.equal(await docker('ps', '-aq', '--filter', 'label=io.serfnode.cluster=demo'), '')
    assert.equal(await docker('volume', 'ls', '-q', '--filter', `name=^${DATA}$`), '')
  })
})

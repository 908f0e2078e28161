// @test tier=slow needs=docker,example:mysql-nginx alone

import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { docker, tryDocker } from '../../support/docker.ts'
import { normalizeOutput, ROOT, readTour, runDocCommand, snippet } from '../../support/docs.ts'
import { untilEqual } from '../../support/eventually.ts'

const GUIDE = readFileSync(join(ROOT, 'docs/getting-started.md'), 'utf8')

/** The commands of the guide's sh block that contains `part`, without their comments. */
const shBlock = (part: string): string[] => {
  const blocks = [...GUIDE.matchAll(/```sh\n([\s\S]*?)```/g)]
  const block = blocks.map(([, text = '']) => text).find((text) => text.includes(part))
  assert.ok(block, `the guide has a block with ${part}`)
  return block
    .trimEnd()
    .split('\n')
    .map((line) => line.replace(/\s+# .*$/, ''))
}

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

describe('the getting-started guide', () => {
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

  test('shows the YAML that the example really has', () => {
    const yml = readFileSync(join(ROOT, 'examples/mysql-nginx/web/serfnode.yml'), 'utf8')
    for (const line of ['role: web', 'needs: [mysql]', 'image: serfnode-example-nginx']) {
      assert.ok(GUIDE.includes(line) && yml.includes(line), line)
    }
  })

  test('builds and runs a node image, command by command', async () => {
    const commands = ['Build and start', 'Stop or remove a node'].flatMap((heading) =>
      snippet('nodes/running.md', heading, 'sh').trimEnd().split('\n'),
    )
    for (const command of commands) await succeeds(`npx ${command}`)
    assert.equal(await docker('ps', '-aq', '--filter', 'name=^/first$'), '')
  })

  test('provides the command on a host that has only Docker', async () => {
    const commands = shBlock('/alias')
    assert.match(await succeeds(commands.join('\n')), /mysql-/)
  })

  test('stops the demo and leaves nothing behind', async () => {
    for (const command of shBlock('demo -- --stop')) await succeeds(command)
    assert.equal(await docker('ps', '-aq', '--filter', 'label=io.serfnode.cluster=demo'), '')
    assert.equal(await docker('volume', 'ls', '-q', '--filter', `name=^${DATA}$`), '')
  })
})

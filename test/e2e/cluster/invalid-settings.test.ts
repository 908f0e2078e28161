// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { testCluster, untilState } from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'

type InvalidInput = {
  title: string
  yml?: string
  /** serfnode.yml is a folder, which Docker creates when the source of a `-v` is missing. */
  isFolder?: boolean
  env?: Record<string, string>
  /** The single line of output. */
  message: RegExp
}

const child = (name: string, keys = ''): string => `  ${name}:\n    image: ${BASE}\n${keys}`

/** Nine levels of nine aliases: 387 million values in a dozen lines. */
const aliasBomb = (): string => {
  const levels = 'abcdefghi'.split('').map((name, index, names) => {
    const item = index === 0 ? 'lol' : `*${names[index - 1]}`
    return `  ${name}: &${name} [${Array(9).fill(item).join(', ')}]`
  })
  return `x-bomb:\n${levels.join('\n')}\nchildren:\n  app:\n    image: *i\n`
}

const cases: InvalidInput[] = [
  {
    title: 'an unknown key',
    yml: `children:\n${child('app', '    comand: sleep 1d\n')}`,
    message: /serfnode\.yml:4:5: .*comand.*command/,
  },
  {
    title: 'a wrong type',
    yml: `serfnode:\n  serf_port: high\nchildren:\n${child('app')}`,
    message: /serfnode\.yml:2:14: serfnode\.serf_port: found "high", expected/,
  },
  {
    title: 'a duplicate child',
    yml: `children:\n${child('app')}${child('app')}`,
    message: /serfnode\.yml:4:3: .*app.*twice/,
  },
  {
    title: 'a cycle of links',
    yml: `children:\n${child('a', '    links: [b]\n')}${child('b', '    links: [a]\n')}`,
    message: /serfnode\.yml:\d+:\d+: .*cycle a -> b -> a/,
  },
  {
    title: 'a child that needs the role of its own node',
    yml: `serfnode:\n  role: shop\nchildren:\n${child('app', '    needs: [shop]\n')}`,
    message: /serfnode\.yml:6:13: .*needs.*cycle shop -> shop/,
  },
  {
    title: 'a PEER with a URL scheme',
    env: { PEER: 'http://10.0.0.1' },
    message: /environment: PEER: .*leave out the "scheme:\/\/"/,
  },
  {
    title: 'a PEER with an invalid port',
    env: { PEER: '10.0.0.1:70000' },
    message: /environment: PEER: found "10\.0\.0\.1:70000", expected host/,
  },
  {
    title: 'a malformed token',
    env: { SERFNODE_TOKEN: 'SN1-0123456789abcdef-short--00000000' },
    message: /token.*serfnode token/,
  },
  {
    title: 'a missing env_file',
    yml: `children:\n${child('app', '    env_file: absent.env\n')}`,
    message: /serfnode\.yml:4:15: .*absent\.env/,
  },
  {
    title: 'a file of 10 MB',
    yml: `children:\n${child('app')}# ${'x'.repeat(10 * 1024 * 1024)}\n`,
    message: /serfnode\.yml: found \d+ bytes, expected 1 MiB at most/,
  },
  {
    title: 'a folder in place of the file',
    isFolder: true,
    message:
      /serfnode\.yml: cannot be read: it is a folder; does the file that -v names exist on the host/,
  },
  {
    title: 'an alias bomb',
    yml: aliasBomb(),
    message: /serfnode\.yml:\d+:\d+: children\.app\.image: found a list, expected/,
  },
]

describe('a node that is given', () => {
  const cluster = testCluster('bad')
  after(() => cluster[Symbol.dispose]())

  /** Like `docker run --rm`, but split into create and start, to inspect the volume in between. */
  const run = async (index: number, { yml, isFolder = false, env = {} }: InvalidInput) => {
    const name = cluster.container(String(index))
    const file = join(cluster.folder, `${index}.yml`)
    if (yml !== undefined) writeFileSync(file, yml)
    if (isFolder) mkdirSync(file)
    await docker(
      'create',
      '--rm',
      '--name',
      name,
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      ...SOCKET,
      ...(yml === undefined && !isFolder ? [] : ['-v', `${file}:/serfnode.yml:ro`]),
      ...Object.entries(env).flatMap(([key, value]) => ['-e', `${key}=${value}`]),
      '-e',
      `SERFNODE_CLUSTER=${cluster.cluster}`,
      IMAGE,
    )
    const { Mounts } = await inspect(name)
    const volumes: string[] = Mounts.flatMap(({ Name }: { Name?: string }) => Name ?? [])
    assert.equal(volumes.length, 1)
    const { code, stdout, stderr } = await tryDocker(['start', '-a', name])
    await untilState(name, 'absent')
    // The engine removes volumes a moment after the container.
    for (const volume of volumes) {
      await untilEqual(async () => (await tryDocker(['volume', 'inspect', volume])).code, 1)
    }
    return { code, output: stdout + stderr }
  }

  for (const [index, input] of cases.entries()) {
    test(`${input.title} prints one line and exits with 2`, async () => {
      const { code, output } = await run(index, input)
      assert.match(output, input.message)
      assert.equal(output.trim().split('\n').length, 1, output)
      assert.equal(code, 2, output)
    })
  }

  test('any of these starts no container', async () => {
    const filters = ['--filter', `label=io.serfnode.cluster=${cluster.cluster}`]
    assert.equal(await docker('ps', '-aq', ...filters), '')
  })
})

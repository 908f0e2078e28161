// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'
import { type TestCluster, testCluster } from '../support/cluster.ts'
import { docker, TEST_LABEL, tryDocker } from '../support/docker.ts'
import { eventually, untilMatch } from '../support/eventually.ts'
import { buildTools } from '../support/tools-image.ts'

const IMAGE = 'serfnode-test-volume'
const NUMBERS = [1, 2, 3]

describe('the three copies of a volume', () => {
  let site: TestCluster

  const copy = (number: number) => site.container(`${number}`)
  const shell = (container: string, script: string) =>
    docker('exec', container, 'sh', '-ec', script)
  const inMount = (script: string) =>
    shell(site.container('mount'), `cd /share/live/data; ${script}`)
  const onDisk = (number: number, script: string) =>
    shell(copy(number), `cd /store/brick/data; ${script}`)
  /** While that copy is stopped. */
  const inStore = (number: number, script: string) =>
    docker(
      'run',
      '--rm',
      '--cap-add',
      'SYS_ADMIN',
      '-v',
      `${copy(number)}:/store`,
      '-v',
      `${copy(0)}:/snapshot`,
      IMAGE,
      'sh',
      '-ec',
      script,
    )
  const untilSays = (container: string, pattern: RegExp) =>
    untilMatch(async () => (await tryDocker(['exec', container, 'volume-health'])).stdout, pattern)
  const untilWhole = async () => {
    for (const number of NUMBERS) await untilSays(copy(number), /^is whole/)
  }
  const run = (name: string, ...args: string[]) =>
    docker(
      ...['run', '-d', '--name', name, '--label', `${TEST_LABEL}=${site.cluster}`, '--init'],
      ...[
        '--restart',
        'on-failure',
        '--network',
        site.cluster,
        '--tmpfs',
        '/run',
        '--cap-add',
        'SYS_ADMIN',
      ],
      ...['-e', `COPIES=${NUMBERS.map(copy).join(' ')}`, ...args],
    )

  before(async () => {
    await buildTools(IMAGE, join(ROOT, 'recipes/volume'))
    site = testCluster('bricks')
    await docker(
      'network',
      'create',
      '--internal',
      '--label',
      `${TEST_LABEL}=${site.cluster}`,
      site.cluster,
    )
    await inStore(1, 'mkdir -p /store/plain/old; echo first >/store/plain/old/file')
    for (const number of NUMBERS)
      await run(
        copy(number),
        '-e',
        `SERFNODE_MEMBER_NUMBER=${number}`,
        '-v',
        `${copy(number)}:/store`,
        IMAGE,
        'volume-copy',
      )
    const fuse = [
      '--device',
      '/dev/fuse',
      '--security-opt',
      'apparmor=unconfined',
      '--tmpfs',
      '/share',
    ]
    await run(site.container('mount'), ...fuse, IMAGE, 'volume-mount', 'all-hosts')
    await untilWhole()
    await untilSays(site.container('mount'), /^is mounted/)
  })
  after(() => site?.[Symbol.dispose]())

  test('have the plain files, and write them through to the disk', async () => {
    await eventually(() => inMount('echo new >old/new'))
    for (const number of NUMBERS)
      assert.match(
        await eventually(() => onDisk(number, 'cat old/file; lsattr old/file old/new')),
        /^first\n--S.*\n--S/,
      )
  })

  test('never show an old file, and fill a new copy although one of the others is behind', async () => {
    await docker('stop', copy(1))
    await inMount('mkdir missed; echo missed >missed/file; echo second >old/file')
    await docker('stop', copy(2))
    await docker('start', copy(1))
    await untilSays(copy(1), /^is being repaired/)
    assert.equal(await eventually(() => inMount('cat old/file')), 'second')
    await inStore(2, 'rm -r /store/*')
    await docker('start', copy(2))
    await untilWhole()
    for (const number of NUMBERS)
      assert.equal(await onDisk(number, 'cat missed/file old/file'), 'missed\nsecond')
  })

  test('fill one again whose disk has gone back to a snapshot', async () => {
    const copyAll = (from: string, to: string) =>
      inStore(3, `rm -rf ${to}/*; cp -a ${from}/. ${to}`)
    await docker('stop', copy(3))
    await copyAll('/store', '/snapshot')
    await docker('start', copy(3))
    await untilWhole()
    await inMount('echo later >later')
    const readSeen = async () => JSON.parse(await shell(copy(1), 'cat /store/beats.json')).seen[3]
    const seen = await readSeen()
    await eventually(async () => assert.ok((await readSeen()) > seen + 1))
    await eventually(() => onDisk(3, 'cat later'))
    await docker('stop', copy(3))
    await copyAll('/snapshot', '/store')
    await docker('start', copy(3))
    await untilWhole()
    assert.match(await docker('logs', copy(3)), /is being filled.*is whole.*is being filled/s)
    assert.equal(await onDisk(3, 'cat later'), 'later')
  })
})

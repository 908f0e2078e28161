// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { containerAddress, testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { handlerFiles } from '../../support/handler-files.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'

const HANDLERS = {
  'heard.ts': `const heard: string[] = []
export default {
  'user:deploy': (event: { text: string }) => { heard.push(event.text) },
  'query:heard': () => heard.join(),
}`,
  'query.load.sh': '#!/bin/sh\nprintf 0.25\n',
}

describe('a plain serf agent that was given the keyring of a cluster', () => {
  const cluster = testCluster('plain-serf')
  let web: string
  let plain: string

  const serf = (...command: string[]) => inside(plain, 'serf', ...command)

  before(async () => {
    web = await cluster.start('web', { role: 'web', args: handlerFiles(cluster.folder, HANDLERS) })
    await inside(web, '/me')
    const folder = join(cluster.folder, 'plain')
    mkdirSync(folder)
    // As docs/operate/security.md says it.
    writeFileSync(join(folder, 'keyring.json'), await inside(web, 'serfnode', 'keys', 'export'))
    const script = '#!/bin/sh\n[ "$SERF_EVENT" = query ] && echo from-plain\n'
    writeFileSync(join(folder, 'answer.sh'), script, { mode: 0o755 })
    plain = cluster.container('plain')
    await docker(
      'run',
      '-d',
      '--init',
      '--name',
      plain,
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      '--label',
      'io.serfnode.helper=test',
      '-v',
      `${folder}:/serf`,
      '--entrypoint',
      'serf',
      IMAGE,
      'agent',
      '-node=plain',
      '-tag',
      'zone=attic',
      '-keyring-file=/serf/keyring.json',
      `-join=${await containerAddress(web)}:7946`,
      '-event-handler=query:who=/serf/answer.sh',
    )
    await untilMembers(web, 2)
  })
  after(() => cluster[Symbol.dispose]())

  test('sees the members and their tags, and is seen', async () => {
    await untilMatch(() => serf('members', '-tag', 'role=web'), /^web-\S+ .* alive /)
    await untilMatch(() => inside(web, 'serfnode', 'members', '--json'), /"name": "plain"/)
  })

  test('raises events that handlers hear', async () => {
    await serf('event', 'deploy', 'v42')
    await eventually(
      async () => {
        const heard = await inside(web, 'serfnode', 'query', 'heard', '--json')
        assert.match(heard, /v42/)
      },
      { every: 200 },
    )
  })

  test('asks queries that handlers answer, and answers those of nodes', async () => {
    assert.match(await serf('query', '-timeout=15s', 'load'), /Response from 'web-[^']*': 0\.25/)
    const asked = ['query', 'who', '--node-filter', 'plain', '--timeout', '60']
    assert.match(await inside(web, 'serfnode', ...asked), /plain: from-plain/)
  })

  test('goes along when the key is rotated', async () => {
    const said = await inside(web, 'serfnode', 'keys', 'rotate')
    assert.match(said, /epoch 1: in use by all 2 members/)
    await eventually(
      async () => {
        const { keys } = JSON.parse(await inside(web, 'serfnode', 'keys', '--json'))
        assert.deepEqual(
          keys.map(({ epoch, members }: { epoch: number; members: number }) => [epoch, members]),
          [[1, 2]],
        )
      },
      { every: 200 },
    )
    const ring = await inside(plain, 'cat', '/serf/keyring.json')
    const [key] = JSON.parse(await inside(web, 'serfnode', 'keys', 'export'))
    assert.deepEqual(JSON.parse(ring), [key])
    await untilMembers(web, 2)
  })

  test("is asked with Serf's own commands inside a node, too", async () => {
    assert.match(await inside(web, 'serf', 'members'), /plain .*zone=attic/)
    assert.match(await inside(web, 'serf', 'keys', '-list'), /\[2\/2\]/)
    assert.match(await inside(web, 'serf', 'info'), /members = 2/)
    const reached = () => inside(web, 'serf', 'reachability')
    await untilMatch(reached, /Successfully contacted all live nodes/)
  })
})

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

describe('a plain Serf agent with the keyring of a cluster', () => {
  const cluster = testCluster('plain-serf')
  let web: string
  let plain: string

  const serf = (...command: string[]) => inside(plain, 'serf', ...command)

  before(async () => {
    web = await cluster.start('web', { role: 'web', args: handlerFiles(cluster.folder, HANDLERS) })
    await inside(web, '/me')
    const folder = join(cluster.folder, 'plain')
    mkdirSync(folder)
    // As described in docs/reference/security.md.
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

  test('lists the members with their tags, and is listed by them', async () => {
    await untilMatch(() => serf('members', '-tag', 'role=web'), /^web-\S+ .* alive /)
    await untilMatch(() => inside(web, 'serfnode', 'members', '--json'), /"name": "plain"/)
  })

  test('sends events that handlers receive', async () => {
    await serf('event', 'deploy', 'v42')
    await eventually(
      async () => {
        const answer = await inside(web, 'serfnode', 'query', 'heard', '--json')
        assert.match(answer, /v42/)
      },
      { every: 200 },
    )
  })

  test('sends queries that handlers answer, and answers the queries of nodes', async () => {
    assert.match(await serf('query', '-timeout=15s', 'load'), /Response from 'web-[^']*': 0\.25/)
    const query = ['query', 'who', '--node-filter', 'plain', '--timeout', '60']
    assert.match(await inside(web, 'serfnode', ...query), /plain: from-plain/)
  })

  test('follows a key rotation', async () => {
    const output = await inside(web, 'serfnode', 'keys', 'rotate')
    assert.match(output, /epoch 1: in use by all 2 members/)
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
    const keyring = await inside(plain, 'cat', '/serf/keyring.json')
    const [key] = JSON.parse(await inside(web, 'serfnode', 'keys', 'export'))
    assert.deepEqual(JSON.parse(keyring), [key])
    await untilMembers(web, 2)
  })

  test("is visible to Serf's own commands inside a node", async () => {
    assert.match(await inside(web, 'serf', 'members'), /plain .*zone=attic/)
    assert.match(await inside(web, 'serf', 'keys', '-list'), /\[2\/2\]/)
    assert.match(await inside(web, 'serf', 'info'), /members = 2/)
    const reachability = () => inside(web, 'serf', 'reachability')
    await untilMatch(reachability, /Successfully contacted all live nodes/)
  })
})

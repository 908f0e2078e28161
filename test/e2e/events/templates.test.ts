// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, inspect } from '../../support/docker.ts'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside, tryInside } from '../../support/inside.ts'
import { buildTools } from '../../support/tools-image.ts'

const TOOLS = 'serfnode-test-proxy'
const SERVE = `require('http').createServer((_, to) => to.end(process.env.SERFNODE_NAME)).listen(80)`

describe('nginx with a template', () => {
  const cluster = testCluster('templates')
  const proxy = cluster.child('proxy', 'nginx')
  const nginx = (content: string) =>
    JSON.stringify({
      children: {
        nginx: {
          image: TOOLS,
          templates: [
            {
              content,
              target: '/etc/nginx/nginx.conf',
              check: 'nginx -t -c {file}',
              signal: 'HUP',
            },
          ],
        },
      },
    })
  const web = JSON.stringify({
    children: {
      web: {
        image: IMAGE,
        entrypoint: ['node', '-e', SERVE],
        command: [],
        expose: ['80'],
        init: true,
      },
    },
  })
  const start = (name: string) =>
    cluster.start(name, { role: 'web', yml: web, env: { NODE_NAME: name } })
  /** The backends that answer several consecutive requests. */
  const answering = async (): Promise<string[]> => {
    const backends = new Set<string>()
    for (let attempt = 0; attempt < 8; attempt++) {
      backends.add((await tryInside(proxy, 'curl', '-s', 'http://localhost:8080')).stdout)
    }
    return [...backends].sort()
  }

  before(async () => {
    await buildTools(TOOLS, resolve(import.meta.dirname, '../../support/proxy-tools'))
    await start('one')
    const example = snippet('nodes/templates.md', 'Write the template', 'liquid nginx')
    await cluster.start('proxy', { role: 'proxy', yml: nginx(example) })
    await untilMembers(cluster.container('proxy'), 2)
  })
  after(() => cluster[Symbol.dispose]())

  test('knows the members from its start, and follows changes without a restart', async () => {
    await untilEqual(answering, ['one'])
    const { State } = await inspect(proxy)
    await start('two')
    await untilEqual(answering, ['one', 'two'])
    await docker('stop', cluster.container('one'))
    await untilEqual(answering, ['two'])
    assert.equal((await inspect(proxy)).State.StartedAt, State.StartedAt)
  })

  test('keeps the old file when the check rejects the new one, and reports why', async () => {
    const text = `events {}\nhttp { server { listen 8081; } }\n{% if roles.extra %}nonsense{% endif %}`
    const node = await cluster.start('strict', { role: 'strict', yml: nginx(text) })
    const child = cluster.child('strict', 'nginx')
    const read = () => inside(child, 'cat', '/etc/nginx/nginx.conf')
    const before = await eventually(read)
    await cluster.start('extra', { role: 'extra' })
    await untilMatch(
      () => inside(node, 'serfnode', 'status'),
      /was not updated: nginx exited with code 1/,
    )
    assert.equal(await read(), before)
    await docker('stop', cluster.container('extra'))
    await eventually(async () => {
      assert.doesNotMatch(await inside(node, 'serfnode', 'status'), /was not updated/)
    })
    assert.doesNotMatch(await inside(child, 'ls', '/etc/nginx'), /serfnode-new/)
  })
})

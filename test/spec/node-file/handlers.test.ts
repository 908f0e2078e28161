import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'
import { serfnodeSchema } from '../../../src/spec/node-file/serfnode-yml.ts'
import { accepts } from '../json-schema.ts'
import { load, loadProblems } from '../load.ts'

const VALID = `
handlers:
  user:deploy: ./deploy.sh
  query:load: { file: load.py, timeout: 5s, concurrency: 4, docker_socket: true }
  user:undeploy: deploy.sh
  "*": /usr/local/bin/all
`

describe('the handlers in serfnode.yml', () => {
  test('are parsed, and events with the same file share a handler', async () => {
    const { settings } = await load(VALID)
    assert.deepEqual(settings.handlers, [
      { name: 'deploy.sh', file: '/app/deploy.sh', events: ['user:deploy', 'user:undeploy'] },
      {
        name: 'load.py',
        file: '/app/load.py',
        events: ['query:load'],
        timeout: 5000,
        concurrency: 4,
        docker_socket: true,
      },
      { name: '/usr/local/bin/all', file: '/usr/local/bin/all', events: ['*'] },
    ])
    assert.ok(accepts(serfnodeSchema(), parse(VALID)))
    assert.deepEqual((await load('')).settings.handlers, [])
  })

  const invalid: [string, RegExp][] = [
    [
      'handlers:\n  member-jion: ./x',
      /^serfnode\.yml:2:3: .*"member-jion"; did you mean "member-join"/,
    ],
    ['handlers:\n  deploy: ./x', /^serfnode\.yml:2:3: .*a custom event is "user:deploy"/],
    ['handlers: { join: }', /^serfnode\.yml:1:13: .*expected a file/],
    ['handlers: { join: ../x }', /^serfnode\.yml:1:19: .*must not contain \.\./],
    ['handlers: { join: [x] }', /^serfnode\.yml:1:19: .*found a list/],
    ['handlers: { join: { timeout: 1s } }', /^serfnode\.yml:1:19: .*no "file"/],
    ['handlers: { join: { file: x, timeout: 1ms } }', /^serfnode\.yml:1:39: .*at least 100ms/],
    ['handlers: { join: { file: x, concurrency: 17 } }', /1:43: .*from 1 to 16/],
    ['handlers: { join: { file: x, nice: 1 } }', /1:30: .*unknown key "nice"/],
    ['handlers: [x]', /^serfnode\.yml:1:11: .*a map from events to files/],
    [
      'handlers: { join: { file: x, timeout: 1s }, leave: { file: x, timeout: 2s } }',
      /timeout of "x" is given twice, with different values/,
    ],
  ]
  for (const [text, problem] of invalid) {
    test(`are rejected with the position: ${JSON.stringify(text)}`, async () => {
      const problems = await loadProblems(text)
      assert.equal(problems.length, 1, problems.join('\n'))
      assert.match(problems[0] ?? '', problem)
    })
  }

  test('must name files that exist', async () => {
    const file = { path: '/app/serfnode.yml', text: 'handlers: { join: ./x, leave: ./y }' }
    const isFile = async (path: string) => path === '/app/x'
    await assert.rejects(loadSettings({ file, readFile: async () => '', isFile }), {
      message: '/app/serfnode.yml:1:31: handlers.leave: found no file "./y"',
    })
  })
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const loadChild = async (lines: string) => {
  const { settings } = await load(`children:\n  app:\n    image: a\n${lines}\n  db: {image: b}`)
  const app = settings.children.find(({ name }) => name === 'app')
  assert.ok(app)
  return { ...app, order: settings.children.map(({ name }) => name).join(' ') }
}
const problemsFor = async (line: string): Promise<string> =>
  (await loadProblems(`children:\n  app:\n    image: a\n    ${line}\n`)).join('; ')

describe('the health check of a child', () => {
  const cases: [string, object][] = [
    ['{test: curl -f localhost}', { test: ['CMD-SHELL', 'curl -f localhost'] }],
    ['{test: [CMD, curl, -f, localhost]}', { test: ['CMD', 'curl', '-f', 'localhost'] }],
    ['{test: [NONE]}', { test: ['NONE'] }],
    ['{disable: true}', { test: ['NONE'] }],
    [
      '{interval: 1m30s, timeout: 2s, retries: "4", start_period: 500ms, start_interval: 1s}',
      { interval: 90_000, timeout: 2000, retries: 4, start_period: 500, start_interval: 1000 },
    ],
  ]
  for (const [yaml, expected] of cases) {
    test(`${yaml} is parsed as in Compose`, async () => {
      assert.deepEqual((await loadChild(`    healthcheck: ${yaml}`)).healthcheck, expected)
    })
  }

  test('is rejected where Compose rejects it', async () => {
    assert.match(await problemsFor('healthcheck: {test: [curl, x]}'), /begins with "curl"/)
    assert.match(await problemsFor('healthcheck: {test: [CMD]}'), /expected a command after CMD/)
    assert.match(await problemsFor('healthcheck: {test: ""}'), /expected a command, or a list/)
  })
})

describe('the restart policy of a child', () => {
  const cases: [string, object][] = [
    ['always', { policy: 'always' }],
    ['unless-stopped', { policy: 'unless-stopped' }],
    ['on-failure', { policy: 'on-failure' }],
    ['on-failure:3', { policy: 'on-failure', times: 3 }],
    ['no', { policy: 'no' }],
    ['"no"', { policy: 'no' }],
    ['false', { policy: 'no' }],
  ]
  for (const [yaml, expected] of cases) {
    test(`is parsed from restart: ${yaml}`, async () => {
      assert.deepEqual((await loadChild(`    restart: ${yaml}`)).restart, expected)
    })
  }

  test('for an unhealthy child is a duration, a map or never', async () => {
    const parseUnhealthy = async (text: string) => {
      const { restart_unhealthy } = await loadChild(`    restart_unhealthy: ${text}`)
      return [restart_unhealthy.after, restart_unhealthy.times]
    }
    assert.deepEqual(await parseUnhealthy('5m'), [300_000, 3])
    assert.deepEqual(await parseUnhealthy('{after: 10s, times: 1}'), [10_000, 1])
    assert.deepEqual((await parseUnhealthy('never'))[1], 0)
    assert.match(await problemsFor('restart: always:3'), /only on-failure takes a retry count/)
  })
})

describe('depends_on', () => {
  test('defaults an awaited job to restart: on-failure, and rejects a policy that always restarts it', async () => {
    const awaited = (lines: string) =>
      `children:\n  job: {image: a${lines}}\n  app: {image: b, depends_on: {job: {condition: service_completed_successfully}}}`
    const { settings } = await load(awaited(''))
    assert.deepEqual(
      settings.children.map(({ restart }) => restart.policy),
      ['on-failure', 'always'],
    )
    const { settings: other } = await load(awaited(', restart: "no"'))
    assert.equal(other.children[0]?.restart.policy, 'no')
    const [problem = ''] = await loadProblems(awaited(', restart: always'))
    assert.match(problem, /"job" never completes.*write restart: on-failure there/)
  })

  test('accepts a list or a map with conditions, and starts the dependency first', async () => {
    const short = await loadChild('    depends_on: [db]')
    assert.deepEqual(short.depends_on, [{ child: 'db', condition: 'service_started' }])
    assert.equal(short.order, 'db app')
    const long = await loadChild(
      '    depends_on: {db: {condition: service_healthy, required: true}}',
    )
    assert.deepEqual(long.depends_on, [{ child: 'db', condition: 'service_healthy' }])
  })

  test('may name a missing child only with required: false', async () => {
    assert.deepEqual((await loadChild('    depends_on: {x: {required: false}}')).depends_on, [])
    assert.match(await problemsFor('depends_on: [x]'), /no child "x" here; for a role/)
  })

  test('rejects a cycle, even if the children are a list', async () => {
    const text =
      'children:\n- a: {image: x, depends_on: [b]}\n- b: {image: x, depends_on: [a]}\n- c: {image: x}'
    assert.match((await loadProblems(text)).join(), /cycle a -> b -> a/)
  })
})

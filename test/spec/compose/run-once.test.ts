import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { partitionPolicy } from '../../../src/spec/compose/placement.ts'
import { isServer } from '../../../src/spec/compose/restart-policy.ts'
import { loadProject } from './load-project.ts'

const load = (keys: string, rest = '') =>
  loadProject(`services:\n  a: { image: app, ${keys} }\n${rest}`)

describe('a service without restart', () => {
  const DEPENDENT = '  b: { image: app, depends_on: [a] }'
  for (const [keys, imagePorts, expected, rest] of [
    ['', [], false],
    ['command: import', ['80/tcp'], false],
    ['entrypoint: import', ['80/tcp'], false],
    ['healthcheck: { disable: true }', [], false],
    ['healthcheck: { test: [NONE] }', [], false],
    ['command: import', [], false, DEPENDENT],
    ['', ['80/tcp'], true],
    ['command: redis-server', ['6379/tcp'], true, DEPENDENT],
    ['ports: ["80"]', [], true],
    ['expose: ["80"]', [], true],
    ['healthcheck: { test: check }', [], true],
    ['x-serfnode: { ingress: a.test }', [], true],
    ['scale: 2', [], true],
    ['deploy: { mode: global }', [], true],
  ] as const)
    test(`is ${expected ? 'a server' : 'perhaps a script'}: ${keys} ${imagePorts} ${rest ?? ''}`, async () =>
      assert.equal(isServer(await load(keys, rest), 'a', imagePorts), expected))
})

test('a scheduled job needs a majority, unless on_cut says otherwise', async () => {
  const policyOf = async (keys: string, rest?: string) => {
    const project = await load(`x-serfnode: { ${keys} }`, rest)
    return partitionPolicy(project, project.services['a']!)
  }
  const daily = 'schedule: "@daily"'
  assert.deepEqual(
    [
      await policyOf(''),
      await policyOf(daily),
      await policyOf(`${daily}, on_cut: both`),
      await policyOf(daily, 'x-serfnode: { on_cut: both }'),
    ],
    ['both', 'majority', 'both', 'both'],
  )
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { FENCE_AFTER_MS } from '../../../src/scheduler/fencing.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { createWorkspace } from '../../cli/config/layouts/layout.ts'
import { IMAGE, loadProject } from './load-project.ts'

type Changes = { keys?: string; mount?: string; logs?: string }

/** The service is on line 2, and `standby` on line 5. */
const toFile = (standby: string, { keys = '', mount = '', logs = '' }: Changes = {}) => `services:
  db: {image: a, volumes: ["data:/data", "logs:/logs", ${mount}], ${keys}}
  web: {image: a}
volumes:
  data: {${standby && `x-serfnode: {standby: ${standby}}`}}
  logs: {${logs}}
`

const convert = async (standby: string, changes?: Changes, service = 'db') =>
  toServiceSpec(await loadProject(toFile(standby, changes)), service, { image: IMAGE, files: [] })

const HOOK = 'hook: {service: db, before: redis-cli save}'
const FULL = `{every: 1m, host: h2, max_age: 3m, max_pause: 2s, ${HOOK}, failover: {max_loss: 2m}}`

describe('the standby of a volume', () => {
  test('has the defaults of its guide', async () => {
    assert.deepEqual((await convert('1m')).standby, {
      every: 60_000,
      max_age: 360_000,
      consistency: 'pause',
      max_pause: 30_000,
    })
    assert.equal((await convert('{every: 1h}')).standby?.max_age, 7_200_000)
  })

  test('takes a host, limits, a hook and a failover', async () => {
    assert.deepEqual((await convert(FULL)).standby, {
      every: 60_000,
      host: 'h2',
      max_age: 180_000,
      max_pause: 2_000,
      consistency: 'hook',
      hook: { service: 'db', before: ['redis-cli', 'save'] },
      failover: { max_loss: 120_000, after: 300_000 },
    })
  })

  test('may fail over after 30 s', async () => {
    const { standby } = await convert('{every: 1m, failover: {max_loss: 5m, after: 30s}}')
    assert.equal(standby?.failover?.after, 30_000)
  })

  test('does not apply to a service without the volume', async () => {
    assert.equal((await convert('1m', {}, 'web')).standby, undefined)
  })

  test('may be repeated in other words on another volume of the service', async () => {
    const logs = 'x-serfnode: {standby: {every: 60s, consistency: pause}}'
    assert.equal((await convert('1m', { logs })).standby?.every, 60_000)
  })

  const refusals: [standby: string, line: number, reason: string, changes?: Changes][] = [
    ['4s', 5, 'from 5s'],
    ['{host: h2}', 5, 'every'],
    ['{every: 1m, consistency: snapshot}', 5, 'pause'],
    ['{every: 1m, consistency: hook}', 5, 'needs a hook'],
    [`{every: 1m, consistency: stop, ${HOOK}}`, 5, 'keep one'],
    ['{every: 1m, hook: {service: db}}', 5, 'before'],
    ['{every: 1m, max_age: 1m}', 5, 'max_age must be longer'],
    ['{every: 1m, max_pause: 11m}', 5, 'from 1s'],
    ['{every: 1m, failover: {after: 5m}}', 5, 'max_loss'],
    ['{every: 1m, failover: {max_loss: 1m}}', 5, 'max_loss must be longer'],
    // The deadline of a host in a minority leaves no grace period with less.
    [`{every: 1m, failover: {max_loss: 5m, after: ${FENCE_AFTER_MS - 1}ms}}`, 5, 'from 30s'],
    ['{every: 1m, hook: {service: web, before: x}}', 2, 'no service with that volume'],
    ['1m', 2, 'mode: global', { keys: 'deploy: {mode: global}' }],
    ['1m', 2, 'serfnode volume convert /', { mount: '"./files:/files"' }],
    ['1m', 2, 'logs has a driver', { logs: 'driver: nfs' }],
    ['1m', 2, 'the same standby', { logs: 'x-serfnode: {standby: 2m}' }],
  ]
  for (const [standby, line, reason, changes] of refusals)
    test(`is refused with its line: ${standby} ${Object.values(changes ?? {})}`, () =>
      assert.rejects(convert(standby, changes), new RegExp(`compose.yaml:${line}.*${reason}`, 's')))

  test('does not change the version, so that adding it replaces no container', async () => {
    assert.equal((await convert(FULL)).version, (await convert('')).version)
  })

  for (const standby of ['90s', FULL])
    test(`loads again from what config prints: ${standby}`, async (t) => {
      const workspace = await createWorkspace(t, { files: { 'compose.yaml': toFile(standby) } })
      const project = await loadProject((await workspace.config()).stdout)
      const again = toServiceSpec(project, 'db', { image: IMAGE, files: [] })
      assert.deepEqual(again.standby, (await convert(standby)).standby)
    })
})

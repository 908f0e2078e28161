import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { inspect } from 'node:util'
import { checkExtensions } from '../../../src/operations/project/project-code.ts'
import { toAlertSettings } from '../../../src/spec/compose/policies.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { createWorkspace } from '../../cli/config/layouts/layout.ts'
import { IMAGE, loadProject } from './load-project.ts'
import { POLICY_GUIDES, readGuideProject } from './policy-guides.ts'

/** The policy is on line 4. */
const convert = async (policy: string, keys = '', otherKeys = '') => {
  const project = await loadProject(`services:
  app:
    image: a
    x-serfnode: {${policy}}
    ${keys}
  other: {image: a, ${otherKeys}}
volumes: {data: {}}
networks: {lan: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}
`)
  const spec = toServiceSpec(project, 'app', { image: IMAGE, files: [] })
  checkExtensions(project, 'app', spec)
  return spec
}

const DAILY = 'schedule: "@daily"'
const BY_CPU = 'autoscale: {min: 2, max: 4, cpu: 60%}'

describe('a policy', () => {
  const refusals: [policy: string, reason: string, keys?: string][] = [
    ['schedule: "* * *"', 'give minute, hour'],
    ['schedule: "61 * * * *"', 'expected a cron expression'],
    ['schedule: "*/0 * * * *"', 'expected a cron expression'],
    ['schedule: "@reboot"', 'expected a cron expression'],
    ['schedule: "0 0 30 2 *"', 'no date matches'],
    ['schedule: "0 0 ? * *"', 'must not contain'],
    ['schedule: {timezone: UTC}', 'cron'],
    ['schedule: {cron: "@daily", timezone: Europe/Atlantis}', 'expected a time zone'],
    ['schedule: {cron: "@daily", timezone: "+01:00"}', 'expected a time zone'],
    ['schedule: {cron: "@daily", deadline: 9s}', 'from 10s'],
    [DAILY, 'runs once in the cluster', 'scale: 2'],
    [DAILY, 'runs once in the cluster', 'deploy: {mode: global}'],
    [`${DAILY}, ${BY_CPU}`, 'runs once in the cluster'],
    ['autoscale: {min: 0, max: 2, cpu: 60}', 'min'],
    ['autoscale: {min: 3, max: 2, cpu: 60}', 'min is more than max'],
    ['autoscale: {min: 1, max: 2}', 'one of cpu and connections'],
    ['autoscale: {min: 1, max: 2, cpu: 60, connections: 5}', 'one of cpu and connections'],
    ['autoscale: {min: 1, max: 2, cpu: 0.6}', 'a percentage'],
    ['autoscale: {min: 1, max: 2, cpu: 60, scale_down_after: 14s}', 'from 15s'],
    ['autoscale: {min: 1, max: 2, connections: 5}', 'network_mode', 'network_mode: host'],
    [BY_CPU, 'it has data', 'volumes: ["data:/data"]'],
    [BY_CPU, 'anonymous volume', 'volumes: [/data]'],
    [BY_CPU, 'global', 'deploy: {mode: global}'],
    [BY_CPU, 'container_name', 'container_name: app'],
    [BY_CPU, 'address', 'networks: {lan: {ipv4_address: 10.9.0.9}}'],
    [BY_CPU, 'limit of 50%', 'cpus: 0.5'],
    [BY_CPU, 'limit of 50%', "deploy: {resources: {limits: {cpus: '0.5'}}}"],
  ]
  for (const [policy, reason, keys] of refusals)
    test(`is refused with its line: ${policy} ${keys ?? ''}`, () =>
      assert.rejects(convert(policy, keys), new RegExp(`compose.yaml:4.*${reason}`, 's')))

  test('is refused if another service waits for a schedule, or for an autoscaled job', async () => {
    await assert.rejects(convert(DAILY, '', 'depends_on: [app]'), /no service can depend on it/)
    await assert.rejects(
      convert(BY_CPU, '', 'depends_on: {app: {condition: service_completed_successfully}}'),
      /it is a job/,
    )
  })

  test('has the defaults of its guide', async () => {
    assert.deepEqual((await convert(DAILY)).schedule, { cron: '@daily', deadline: 3_600_000 })
    const { autoscale, replicas } = await convert(BY_CPU)
    assert.deepEqual(
      [autoscale, replicas],
      [{ min: 2, max: 4, metric: 'cpu', target: 60, scale_down_after: 300_000 }, 2],
    )
  })

  test('may take its keys from an anchor', async () => {
    const { services } = await loadProject(`x-load: &load {min: 1, cpu: 60}
services: {web: {image: a, x-serfnode: {autoscale: {<<: *load, max: 3}}}}`)
    assert.deepEqual(services.web?.['x-serfnode']?.autoscale, { min: 1, max: 3, cpu: 60 })
  })

  test('may be changed in part by an override file', async (t) => {
    const file = (policy: string) => `services: {web: {image: a, x-serfnode: {${policy}}}}`
    const files = {
      'compose.yaml': file(BY_CPU),
      'compose.override.yaml': file('autoscale: {max: 9}'),
    }
    const { stdout, stderr } = await (await createWorkspace(t, { files })).config()
    assert.match(stdout, /max: 9/, stderr)
  })

  test('does not change the version, so that changing it replaces no container', async () => {
    assert.equal((await convert(BY_CPU)).version, (await convert('')).version)
    assert.equal((await convert(DAILY)).version, (await convert('schedule: "@hourly"')).version)
  })

  for (const guide of POLICY_GUIDES)
    test(`in the guide to ${guide} loads again from what config prints`, async (t) => {
      const first = await (await createWorkspace(t, readGuideProject(guide))).config()
      assert.match(first.stdout, /x-serfnode/, first.stderr)
      const again = await createWorkspace(t, { files: { 'compose.yaml': first.stdout } })
      assert.deepEqual(await again.config(), first)
    })
})

describe('a scheduled job', () => {
  test('is retried only with a restart policy, and only after a failure', async () => {
    const specs = await Promise.all(
      ['', 'restart: always', 'restart: on-failure'].map((keys) => convert(DAILY, keys)),
    )
    assert.deepEqual(
      specs.map(({ restart }) => restart.policy),
      ['no', 'on-failure', 'on-failure'],
    )
  })

  test('is tied to its host by a named volume or a folder, but not by an anonymous volume', async () => {
    const specs = await Promise.all(
      ['data:/d', './d:/d', '/d'].map((mount) => convert(DAILY, `volumes: ["${mount}"]`)),
    )
    assert.deepEqual(
      specs.map(({ placement }) => placement.has_data),
      [true, true, false],
    )
  })
})

describe('x-serfnode.alerts', () => {
  const HOOK = 'https://example.com/SECRET'
  const load = (alerts: string) =>
    loadProject(`services: {web: {image: a}}\nx-serfnode:\n  alerts: ${alerts}\n`)

  test('takes a URL or a list, and has the defaults of its guide', async () => {
    assert.deepEqual(
      toAlertSettings(await load(`{ntfy: "${HOOK}", slack: "", heartbeat: ["${HOOK}"]}`)),
      {
        destinations: [{ format: 'ntfy', url: HOOK }],
        heartbeats: [HOOK],
        heartbeat_interval: 60_000,
        resolve_after: 120_000,
      },
    )
  })

  for (const [mistake, alerts] of Object.entries({
    'a URL without a kind': HOOK,
    'a list without a kind': `["${HOOK}"]`,
    'a URL without a scheme': '{ntfy: example.com/SECRET}',
    'another scheme': '{ntfy: ["ftp://example.com/SECRET"]}',
    'a map for a URL': `{ntfy: {url: "${HOOK}"}}`,
    'an unknown kind': `{discord: "${HOOK}"}`,
    'a URL for a key': `{ntfy: "${HOOK}", "${HOOK}"}`,
    'a URL for a duration': `{heartbeat_interval: "${HOOK}"}`,
    'eleven URLs': `{ntfy: ${JSON.stringify(Array(11).fill(HOOK))}}`,
  }))
    test(`refuses ${mistake} with its line, and without showing the URL`, () =>
      assert.rejects(load(alerts), (error: Error) => {
        assert.match(error.message, /compose.yaml:3/)
        assert.doesNotMatch(inspect(error, { depth: 5 }), /SECRET/)
        return true
      }))
})

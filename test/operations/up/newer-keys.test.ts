import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  refuseNewerServiceKeys,
  refuseNewerSettings,
} from '../../../src/operations/up/guards/newer-keys.ts'
import { withStandbyOf } from '../../../src/scheduler/custody/protection.ts'
import { resolveSpec } from '../../../src/scheduler/recreate.ts'
import type { ServiceRecord } from '../../../src/scheduler/state.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import type { VersionedKey } from '../../../src/spec/versions/versioned-keys.ts'
import type { HostView, ReplicaView } from '../../../src/views/placement-view.ts'
import { FAILOVER, withStandby } from '../../policies/custody/simulated-custody.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { capabilitiesOf, type HostVersion } from '../../support/host-versions.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'
import { firstRefusal } from './verdicts.ts'

const host = (name: string, version: HostVersion, state: HostView['state'] = 'up'): HostView => ({
  ...{ id: name, name, member: name, state, labels: {}, capabilities: capabilitiesOf(version) },
  ...{ replicas: 0, fetching: [], warnings: [] },
})

const replicaOf = (service: string): ReplicaView => ({
  ...{ project: 'shop', service, number: 1, host: 'old', ready: false, moving: false, unfit: {} },
})

const CURRENT = host('new', 'current')
const NO_SETTINGS = { handlers: [], alerts: { destinations: [], heartbeats: [] } }

/** The refusal of an `up` of `web` with one route. `line` takes the place of the table of keys. */
const refuse = (
  hosts: HostView[],
  {
    web = spec(),
    settings = {},
    replicas = [] as ReplicaView[],
    line = undefined as Partial<VersionedKey> | undefined,
  },
): string => {
  const keys = line && ([['x', { key: 'x-serfnode.x', since: '1.11.0', ...line }]] as never)
  const up = {
    project: { name: 'shop' },
    cluster: { hosts: [CURRENT, ...hosts], replicas },
    specs: { web },
    settings: { ...NO_SETTINGS, ...settings },
    routes: new Map([['web', [{ name: 'shop.test', path: '/app' }]]]),
  }
  return firstRefusal([
    ...refuseNewerSettings(up as never, keys),
    ...refuseNewerServiceKeys(up, keys),
  ])
}

describe('a key that is newer than the last release', () => {
  const lines: Record<string, (isUsed: boolean) => Partial<VersionedKey>> = {
    service: (isUsed) => ({ inService: ({ replicas }) => isUsed && replicas }),
    route: (isUsed) => ({ inRoute: ({ path }) => isUsed && path }),
    project: (isUsed) => ({ inProject: ({ handlers }) => isUsed && handlers }),
  }
  for (const [place, line] of Object.entries(lines)) {
    test(`is refused in a ${place} while an older host is a member, even an absent one`, () => {
      for (const state of ['up', 'unreachable', 'gone'] as const)
        assert.match(
          refuse([host('old', '1.9.4', state as never)], { line: line(true) }),
          /^(web|shop) uses x-serfnode.x, but the Serfnode on old is too old for that\nupdate old with: serfnode upgrade old/,
        )
    })

    test(`passes in a ${place} if it is not used, or all hosts are current`, () => {
      assert.equal(refuse([host('old', '1.0.0')], { line: line(false) }), '')
      assert.equal(refuse([host('other', 'current')], { line: line(true) }), '')
    })
  }

  test('is acme_dns.resolvers, for example', () => {
    const withDns = (resolvers?: string[]) => ({
      settings: { ingress: { acme_dns: { resolvers } } },
    })
    const hosts = [host('old', '1.9.4', 'gone')]
    assert.match(refuse(hosts, withDns(['10.0.0.53'])), /resolvers, but .* on old .*host rm old/s)
    assert.equal(refuse(hosts, withDns()), '')
  })

  test('is a failover that comes sooner than an older host may have stopped', () => {
    const failingOver = (after: number) => ({
      web: withStandby({ failover: { ...FAILOVER, after } }),
    })
    const hosts = [host('old', '1.9.4')]
    assert.match(refuse(hosts, failingOver(119_000)), /failover.after below 2m, but .* on old/)
    assert.equal(refuse(hosts, failingOver(120_000)), '')
    assert.equal(refuse([], failingOver(30_000)), '')
  })

  test('keeps older hosts off an earlier version that takes over such a failover', () => {
    const earlier = withStandby({ failover: FAILOVER })
    const current = withStandby({ failover: { ...FAILOVER, after: 30_000 } })
    const rolledBack = withStandbyOf(current, withStandbyOf(current, earlier))
    const kept = resolveSpec(current, { spec: earlier } as ServiceRecord, { recreate: false })
    for (const each of [rolledBack, kept])
      assert.deepEqual(requiredCapabilities(each), ['short-failover'])
    assert.deepEqual(withStandbyOf(earlier, earlier), earlier)
  })
})

describe('a key of a released version', () => {
  const web = withCapabilityConstraints(spec({ restart_unhealthy: { after: 1, times: 1 } }))

  test('leaves an ordinary service as it is, and lets it run beside any host', () => {
    assert.deepEqual(withCapabilityConstraints(spec()), spec())
    assert.equal(refuse([host('old', '1.0.0')], {}), '')
  })

  test('is refused for the hosts that are older than it', () => {
    const hosts = [host('a', '1.0.0'), host('b', '1.1.0'), host('c', '1.0.0')]
    assert.match(refuse(hosts, { web }), /^web uses x-serfnode.restart_unhealthy, .* on a, c is/)
  })

  test('matters on a host that is gone only if it has a replica of the service', () => {
    const hosts = [host('old', '1.0.0', 'gone')]
    assert.equal(refuse(hosts, { web, replicas: [replicaOf('db')] }), '')
    assert.match(refuse(hosts, { web, replicas: [replicaOf('web')] }), /on old is too old/)
  })

  test('is also the event ingress-changed of a handler', () => {
    const handle = (event: string) =>
      refuse([host('old', '1.1.0')], { settings: { handlers: [{ events: [event] }] } })
    assert.equal(handle('host-lost'), '')
    assert.match(handle('ingress-changed'), /on old is too old/)
  })
})

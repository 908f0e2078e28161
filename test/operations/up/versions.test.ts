import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { VERSION } from '../../../src/lib/version.ts'
import { refuseNewerKeys, warnOfOtherVersions } from '../../../src/operations/up/guards/versions.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { withStandbyOf } from '../../../src/scheduler/custody/protection.ts'
import { resolveSpec } from '../../../src/scheduler/recreate.ts'
import type { ServiceRecord } from '../../../src/scheduler/state.ts'
import type { HostView } from '../../../src/views/placement-view.ts'
import { FAILOVER, withStandby } from '../../policies/custody/simulated-custody.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { capabilitiesOf, type HostVersion } from '../../support/host-versions.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'
import { IMAGE, openShop } from './previewed-shop.ts'
import { firstRefusal, listWarnings } from './verdicts.ts'

const host = (name: string, version: HostVersion, changes: Partial<HostView> = {}): HostView => ({
  ...{ id: name, name, member: name, labels: {}, capabilities: capabilitiesOf(version) },
  ...{ state: 'up', replicas: 0, fetching: [], warnings: [], ...changes },
})

const refuse = (
  other: HostView,
  web = spec({ reachable_from: ['nodes'] }),
  keys?: never,
): string => {
  const cluster = { hosts: [host('new', 'current'), other] }
  const up = { project: { name: 'shop' }, specs: { web }, settings: { handlers: [] }, cluster }
  return firstRefusal(refuseNewerKeys(up, keys))
}

describe('a key that is newer than the last release', () => {
  test('is refused while such a host is a member, even an absent one', () => {
    assert.equal(
      refuse(host('old', '1.18.0')),
      'web uses x-serfnode.reachable_from, but the Serfnode on old is too old for that\nupdate old with: serfnode upgrade old',
    )
    assert.match(refuse(host('old', '1.18.0', { state: 'gone' })), /too old.*host rm old/s)
  })

  test("is refused in the project's settings too", () => {
    const keyOf = (field: string) =>
      [
        ['reachable-from', { key: 'x', inProject: (settings: object) => field in settings }],
      ] as never
    assert.match(refuse(host('old', '1.18.0'), spec(), keyOf('handlers')), /^shop uses x, but/)
    assert.equal(refuse(host('old', '1.18.0'), spec(), keyOf('alerts')), '')
  })

  test('passes if it is not used, or all hosts that have not left are current', () => {
    assert.equal(refuse(host('old', '1.18.0'), spec()), '')
    assert.equal(refuse(host('old', '1.18.0', { state: 'gone', left: true })), '')
    assert.equal(refuse(host('other', 'current')), '')
  })
})

test('an earlier version that takes over a short failover needs its capability', () => {
  const earlier = withStandby({ failover: FAILOVER })
  const current = withStandby({ failover: { ...FAILOVER, after: 30_000 } })
  const rolledBack = withStandbyOf(current, withStandbyOf(current, earlier))
  const kept = resolveSpec(current, { spec: earlier } as ServiceRecord, { recreate: false })
  for (const each of [rolledBack, kept])
    assert.deepEqual(requiredCapabilities(each), ['short-failover'])
  assert.deepEqual(withStandbyOf(earlier, earlier), earlier)
})

test('up names the hosts of an older version, but not its own if it upgrades that', () => {
  const hosts = [
    host('h1', '1.18.0', { version: '1.18.0' }),
    host('h2', 'current', { version: VERSION }),
    host('h3', '1.18.0', { version: '1.18.0', left: true }),
    host('h4', '1.18.0', { version: '1.18.0' }),
  ]
  const warn = (isUpgradeDue: boolean) => {
    const node = { container: undefined, tagged: undefined, isUpgradeDue }
    return listWarnings(warnOfOtherVersions({ node, cluster: { self: 'h1', hosts } })).join()
  }
  assert.match(warn(false), /^the Serfnode on h1, h4 is older than .*: serfnode upgrade$/)
  assert.match(warn(true), /^the Serfnode on h4 is older/)
})

describe('up on a host whose node it has started in an older version', () => {
  const openOutdated = async (t: TestContext) => {
    const shop = await openShop(t)
    await shop.docker.removeContainer('serfnode-host', { force: true })
    await shop.startNode({ [LABEL.byUp]: '1' })
    const image = { ...IMAGE, Config: { ...IMAGE.Config, Labels: { [LABEL.image]: '99.0.0' } } }
    Object.assign(shop.docker, { inspectImage: async () => image })
    return shop
  }

  test('says in a dry run that it would upgrade the node', async (t) => {
    const shop = await openOutdated(t)
    assert.match(await shop.up('', '', 'up --dry-run'), /^would upgrade the node of this host\n/)
    assert.equal(JSON.parse((await shop.command('up --dry-run --json')).stdout).upgrades_node, true)
  })

  test('upgrades nothing if a guard refuses that needs no image', async (t) => {
    const shop = await openOutdated(t)
    shop.define('volumes: ["data:/data"]', 'volumes: { data: { external: true } }')
    const before = await shop.observe('serfnode-host')
    const { code, stderr } = await shop.command('up')
    assert.match(stderr, /^error: volumes.data: there is no volume data/)
    assert.deepEqual([code, await shop.observe('serfnode-host')], [2, before])
  })
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findTrouble } from '../../../../src/operations/hosts/reboot/find-trouble.ts'
import {
  assertHarmless,
  describeTurns,
  listEffects,
  listGlobalEffects,
  listMoves,
  orderTurns,
  type RebootEffect,
  type RebootTurn,
} from '../../../../src/operations/hosts/reboot/plan-reboot.ts'
import { chooseHosts } from '../../../../src/operations/hosts/reboot/reboot-hosts.ts'
import { simulate } from '../../../../src/scheduler/simulate.ts'
import type { ServiceSpec } from '../../../../src/spec/service/service-spec.ts'
import { REBOOT_LABELS } from '../../../../src/spec/settings/reboot-labels.ts'
import { UPGRADE_LABEL } from '../../../../src/spec/versions/upgrade-grace.ts'
import { type HostView, toPlacementView } from '../../../../src/views/placement-view.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'
import {
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from '../../../policies/custody/simulated-custody.ts'
import { placed, spec } from '../../../runtime/replicas/fixtures.ts'
import { GONE, hinting, hostsWith, LEFT, placementWith, replica, transfer } from '../placements.ts'

const NOW = 1_800_000_000_000
const BEGUN = { labels: { [REBOOT_LABELS.boot]: 'boot/1' } }
const STOPPED = { ready: false, status: { state: 'stopped' } }
const at = (ms: number): string => new Date(NOW + ms).toISOString()

const hostView = (name: string, changes: object = {}): HostView =>
  placementWith({ hosts: [currentHost(name, changes)] }).hosts[0]!

const turn = (name: string, changes: Partial<RebootTurn> = {}): RebootTurn => ({
  ...{ host: hostView(name), effects: [], isGateway: false, isOwnMachine: false },
  ...changes,
})

describe('the plan of a reboot', () => {
  /** What it says of h1, from the real scheduler's forecast of the drain. */
  const planH1 = async (services: Record<string, ServiceSpec>, hosts = 3): Promise<string[]> => {
    const view = (await simulateCustody(services, { hosts })).host('h1').view!
    const placement = toPlacementView(view, 0)
    const drained = toPlacementView(simulate(view, { drained: 'h1' }), 0)
    const effects = [...listEffects(drained, 'h1'), ...listGlobalEffects(placement, 'h1')]
    const [, ...lines] = describeTurns([turn('h1', { effects })], placement)
    return lines.map((line) => line.trim())
  }
  const stateless = { web: spec({ replicas: 3 }), agent: placed({ is_global: true }) }

  test('names a service without data only if no other host runs that very service', () => {
    const effects = (...others: object[]) => {
      const replicas = [
        replica('web'),
        ...others.map((each) => replica('web', { number: 2, ...each })),
      ]
      const jobs = [{ project: 'shop', service: 'report' }]
      return listEffects(placementWith({ replicas, jobs }), 'h1').map(({ type }) => type)
    }
    assert.deepEqual(effects({ host: 'h2' }), [])
    assert.deepEqual(effects({ host: undefined }, { host: 'h2', service: 'api' }), ['outage'])
  })

  test('treats a lone member as any data, and moves only to a copy of that host', () => {
    const effects = (standby: object) => {
      const replicas = [replica('db', { members_needed: 1, stuck_code: 'held-by-data' })]
      const standbys = [transfer({ copy: {}, failover: true, ...standby })]
      return listEffects(placementWith({ replicas }, { standbys }), 'h1').map(({ type }) => type)
    }
    assert.deepEqual([{}, { to: undefined }, { from: 'h3' }].flatMap(effects), [
      'move',
      'stop',
      'stop',
    ])
  })

  test('names no service that other hosts run', async () => {
    assert.deepEqual(await planH1(stateless), ['no service pauses'])
  })

  test('names every service of the only host', async () => {
    assert.deepEqual((await planH1({ ...stateless, db: withData() }, 1)).sort(), [
      'shop/agent pauses until the host is back, since no other host runs it',
      'shop/db pauses until the host is back, and has no standby copy',
      'shop/web pauses until the host is back, since no other host runs it',
    ])
  })

  test('moves a service only if its copy would fail over', async () => {
    const failover = { db: withStandby({ failover: FAILOVER }) }
    const stop = ['shop/db pauses until the host is back, after a last copy to h2']
    assert.deepEqual(await planH1(failover), ['shop/db pauses while it moves to h2'])
    assert.deepEqual(await planH1(failover, 2), stop)
    assert.deepEqual(await planH1({ db: withStandby() }), stop)
  })

  test('keeps an announced move, and adds that of data which has arrived since', () => {
    const effect = (type: 'move' | 'stop', service: string): RebootEffect => ({
      type,
      service,
      to: 'h2',
    })
    const announced = [effect('move', 'kept'), effect('move', 'gone'), effect('stop', 'stays')]
    const current = [effect('stop', 'kept'), effect('stop', 'stays'), effect('move', 'arrived')]
    assert.deepEqual(listMoves(announced, current), [
      { service: 'kept', to: 'h2' },
      { service: 'arrived', to: 'h2' },
    ])
  })

  test('says that data moves twice, and that the command ends with its own machine', () => {
    const turns = [
      turn('h1', { effects: [{ type: 'move', service: 'shop/db', to: 'h2' }] }),
      turn('h2', { isOwnMachine: true }),
    ]
    assert.match(
      describeTurns(turns, placementWith()).join('\n'),
      /moves to h2, and again when it leaves that host\n2\. h2\n +this command runs there/,
    )
  })

  test('leaves out jobs, and what a user has stopped', () => {
    const held = { stuck_code: 'held-by-data' }
    const replicas = [
      replica('db', { ...held, ...STOPPED }),
      replica('migrate', { ...held, run: {} }),
      replica('backup', held),
    ]
    const jobs = [{ project: 'shop', service: 'backup' }]
    assert.deepEqual(listEffects(placementWith({ replicas, jobs }), 'h1'), [])
  })

  test('refuses to stop a member that its service needs, unless that is allowed', () => {
    const plan = (count: number, primary: boolean) => {
      const replicas = ['h1', 'h2', 'h3'].slice(0, count).map((host, index) => {
        const own = host === 'h1' && { stuck: 'stops', primary }
        return replica('db', { host, number: index + 1, members_needed: 2, ...own })
      })
      return [turn('h1', { effects: listEffects(placementWith({ replicas }), 'h1') })]
    }
    const placement = placementWith()
    assert.match(`${describeTurns(plan(3, false), placement)}`, /goes on with its other members/)
    assert.match(`${describeTurns(plan(3, true), placement)}`, /another member becomes its primary/)
    assert.match(`${describeTurns(plan(2, true), placement)}`, /since it needs this member/)
    assertHarmless(plan(3, true), placement, false)
    assertHarmless(plan(2, true), placement, true)
    assert.throws(() => assertHarmless(plan(2, true), placement, false), hinting(/--allow-outage/))
  })

  test('refuses a host whose stopped global service would start', () => {
    const replicas = [replica('agent', { only: 'h1', ...STOPPED }), replica('db', STOPPED)]
    const placement = placementWith({ replicas })
    assert.throws(() => assertHarmless([turn('h1')], placement, true), /shop\/agent is stopped/)
    assertHarmless([turn('h2')], placement, false)
  })

  test('begins with an unfinished host, and ends with moves, the gateway and its own machine', () => {
    const turns = [
      turn('own', { isOwnMachine: true }),
      turn('gateway', { isGateway: true }),
      turn('data', { effects: [{ type: 'move', service: 'shop/db', to: 'plain' }] }),
      turn('plain'),
      turn('begun', { host: hostView('begun', BEGUN), isOwnMachine: true }),
    ]
    const names = orderTurns(turns).map(({ host }) => host.name)
    assert.deepEqual(names, ['begun', 'plain', 'data', 'gateway', 'own'])
  })
})

describe('the hosts to reboot', () => {
  const done = (ms: number) => ({ labels: { [REBOOT_LABELS.done]: at(ms) } })
  const placement = placementWith({
    hosts: hostsWith({}, BEGUN, done(-3_600_000), done(-25 * 3_600_000), LEFT),
  })
  const choose = (...names: string[]): string =>
    `${chooseHosts(placement, names, NOW).due.map(({ name }) => name)}`

  test('are all but those that have left, or were finished within a day', () => {
    assert.equal(choose(), 'h1,h2,h4')
  })

  test('include one that is out of service, also if others are named', () => {
    assert.equal(choose('h1', 'h3'), 'h1,h2')
    assert.throws(() => choose('h9'), /there is no host h9/)
  })
})

describe('no host is rebooted', () => {
  const trouble = (parts: object, custody?: object) =>
    findTrouble(placementWith({ replicas: [replica('db')], ...parts }, custody), NOW)
  const withHost = (changes: object) => trouble({ hosts: hostsWith({}, changes) })

  test('while another is away or busy', () => {
    assert.equal(withHost(GONE), 'h2 is unreachable')
    assert.equal(withHost({ state: 'missing' }), 'h2 is unreachable')
    assert.equal(withHost({ state: 'degraded' }), 'h2 is degraded')
    assert.equal(withHost(BEGUN), 'h2 is being rebooted')
    assert.equal(withHost({ labels: { [UPGRADE_LABEL]: at(9_000) } }), 'h2 is being upgraded')
    assert.deepEqual([withHost(LEFT), withHost({ state: 'drained' })], [undefined, undefined])
  })

  test('while there is a problem that a reboot makes worse', () => {
    assert.equal(trouble({ problems: [{ kind: 'partition', title: 'cut off' }] }), 'cut off')
    assert.equal(trouble({ problems: [{ kind: 'job-failed', title: 'failed' }] }), undefined)
  })

  test('while a replica is not ready, unless a user has stopped or drained it', () => {
    const hosts = hostsWith({}, { state: 'drained' })
    const withReplica = (changes: object) => trouble({ hosts, replicas: [replica('db', changes)] })
    const starting = { ready: false, status: { state: 'starting', since: at(0), warnings: [] } }
    assert.equal(withReplica({ ready: false }), 'shop/db.1 is not ready')
    assert.equal(withReplica({ moving: true }), 'shop/db.1 is moving')
    assert.match(`${withReplica({ ...starting, host: 'h2' })}`, /is not ready/)
    assert.equal(withReplica({ ready: false, host: 'h2' }), undefined)
    assert.equal(withReplica(STOPPED), undefined)
  })

  test('while data moves, or lacks the copy that a host could take', () => {
    const standbys = [transfer({ copy: {} })]
    const problems = [{ id: 'standby/shop/db', kind: 'copy-stale' }]
    const lacking = 'data has no current standby copy'
    assert.equal(trouble({}, { moves: [transfer({ phase: 'copying' })] }), 'data is being moved')
    assert.equal(trouble({}, { standbys: [transfer({ error: 'full' })] }), `${lacking}: full`)
    assert.equal(trouble({ problems }, { standbys }), lacking)
    assert.equal(trouble({ problems: [{ id: 'disk/h1' }] }, { standbys }), undefined)
    assert.equal(trouble({}, { standbys, moves: [transfer({ phase: 'done' })] }), undefined)
    assert.equal(trouble({}, { standbys: [transfer({ to: undefined })] }), undefined)
    assert.equal(trouble({ replicas: [] }, { standbys: [transfer()] }), undefined)
  })
})

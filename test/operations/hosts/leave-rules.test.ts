import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { DockerVolume } from '../../../src/drivers/docker/client.ts'
import { describeKeptData, listKeptData } from '../../../src/operations/hosts/leave/kept-data.ts'
import {
  describeLeave,
  listNeededData,
  listRemaining,
  planLeave,
} from '../../../src/operations/hosts/leave/plan-leave.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import {
  GONE,
  hostsWith,
  LEFT,
  placementWith,
  replica,
  transfer,
  volume,
  withFolder,
} from './placements.ts'

const held = { stuck: 'stays', stuck_code: 'held-by-data' }

describe('the plan of leave', () => {
  test('moves only what nothing but its volumes holds', () => {
    const replicas = [
      replica('db', held),
      replica('web'),
      replica('elsewhere', { ...held, host: 'h2' }),
      replica('blocked', { stuck: 'no host has room' }),
      replica('global', { ...held, only: 'h1' }),
      replica('pinned', { ...held, unfit: { h2: 'lacks a label' } }),
      replica('files', held),
    ]
    const placement = placementWith({ replicas })
    const plan = planLeave({ placement, services: [withFolder('files', '/srv/a')] }, placement)
    assert.equal(
      describeLeave(plan, 'h1'),
      'shop/db will move to another host with all data, and stop briefly for that; shop/blocked, shop/global, shop/pinned, shop/files will stop on h1, and cannot move to another host; volumes and data folders stay on h1',
    )
    assert.doesNotMatch(describeLeave({ ...plan, stopping: [] }, 'h1'), /stay|will stop/)
  })

  test('says that a service goes on if it can spare its member', () => {
    const describeFor = (isThirdReady: boolean) => {
      const member = { members_needed: 2, unfit: { h2: 'has a member' } }
      const replicas = [
        replica('db', { ...member, ...held }),
        replica('db', { ...member, number: 2, host: 'h2' }),
        replica('db', { ...member, number: 3, host: 'h3', ready: isThirdReady }),
      ]
      const placement = placementWith({ replicas })
      return describeLeave(planLeave({ placement, services: [] }, placement), 'h1')
    }
    assert.match(describeFor(true), /^shop\/db will go on without the member on h1; volumes/)
    assert.match(describeFor(false), /^shop\/db will stop on h1/)
  })

  test('on the last host stops its own services, and says that the data stays', () => {
    const describeFor = (replicas: object[]) => {
      const placement = placementWith({ hosts: hostsWith({}, LEFT), replicas })
      return describeLeave(planLeave({ placement, services: [] }, placement), 'h1')
    }
    assert.match(
      describeFor([replica('db'), replica('web', { host: 'h2' })]),
      /saved logs; shop\/db will stop; volumes and data folders stay on h1$/,
    )
    assert.match(describeFor([]), /saved logs; volumes and data folders stay on h1$/)
  })

  test("names the copies here of an absent host's data, and no others", () => {
    const copies = [
      transfer({ from: 'h3', to: 'h1', volumes: ['rescuable'] }),
      transfer({ from: 'h3', to: 'h2', volumes: ['elsewhere'] }),
      transfer({ from: 'h2', to: 'h1', volumes: ['alive'] }),
      transfer({ from: 'h1', to: 'h1', volumes: ['own'] }),
    ]
    const placement = placementWith({ hosts: hostsWith(LEFT, {}, GONE) }, { copies })
    assert.deepEqual(planLeave({ placement, services: [] }, placement).rescuable, ['rescuable'])
  })
})

describe('a host that has left', () => {
  const globals = [replica('agent', { only: 'h1', ...held })]

  test('is needed for its volumes and folders, also lost ones, but not those of a global service', () => {
    const volumes = [
      volume('data'),
      volume('lost', { state: 'lost' }),
      volume('elsewhere', { host: 'h2' }),
      volume('cache', { service: 'agent' }),
      volume('moved'),
      volume('moved', { host: 'h2' }),
    ]
    const handovers = [transfer({ volumes: ['moved'], installed: true })]
    const placement = placementWith({ volumes, replicas: globals }, { handovers })
    const services = [withFolder('files', '/srv/a'), withFolder('agent', '/srv/b')]
    assert.deepEqual(listNeededData({ placement, services }, 'h1'), ['data', 'lost', '/srv/a'])
  })

  test('is needed for a replica that it holds, even without a record of data', () => {
    const placement = placementWith({ replicas: [...globals, replica('db', held)] })
    assert.deepEqual(listNeededData({ placement, services: [] }, 'h1'), [
      'what shop/db keeps there',
    ])
  })

  test('holds a stopped replica until all its data has gone to another host', () => {
    const remains = (volumes: object[], handovers: object[], ready = false) =>
      listRemaining(
        placementWith({ replicas: [replica('db', { ...held, ready })], volumes }, { handovers }),
      ).length > 0
    const other = transfer({ from: 'h2', services: ['shop/web'] })
    const elsewhere = [volume('data', { host: 'h2' }), volume('logs', { service: 'web' })]
    assert.equal(remains(elsewhere, [transfer(), other]), false)
    assert.equal(remains([], [transfer()], true), true)
    assert.equal(remains([volume('logs')], [transfer()]), true)
    assert.equal(remains([], [transfer(), transfer({ from: 'h2' })]), true)
  })
})

describe('the data that leave has kept', () => {
  const volumesOf = (labels: Record<string, object>) =>
    Object.entries(labels).map(([Name, Labels]) => ({ Name, Labels }) as DockerVolume)
  const list = (...args: Parameters<typeof listKeptData>) =>
    listKeptData(...args).map(({ name, content }) => `${name}: ${content}`)

  test('is attributed by labels if no node answers', () => {
    const ofBlog = { [PROJECT_LABEL]: 'blog' }
    const volumes = volumesOf({
      blog_data: ofBlog,
      'gone.superseded-20270115-020011-ab12': { [LABEL.copyOf]: JSON.stringify(ofBlog) },
      inner: {},
      marker: { [LABEL.left]: 'inner', [LABEL.replica]: 'shop/db/1' },
      unrelated: {},
    })
    assert.deepEqual(list({ volumes, folders: ['/srv/serfnode/blog'] }), [
      'blog_data: the data of the project blog',
      'gone.superseded-20270115-020011-ab12: older data of the project blog',
      'inner: the data of shop/db',
      'marker: empty; lets shop/db find its anonymous volume',
      '/srv/serfnode/blog: the data of the project blog',
    ])
  })

  test('has each folder once, with the services that write to it', () => {
    const services = [
      withFolder('db', '/srv/serfnode/shop/data'),
      withFolder('web', '/srv/uploads'),
    ]
    const facts = { placement: placementWith(), services }
    assert.deepEqual(list({ volumes: [], folders: ['/srv/serfnode/shop'], facts }), [
      '/srv/serfnode/shop: the data of shop/db',
      '/srv/uploads: the data of shop/web',
    ])
  })

  test('comes with the commands that delete its kinds', () => {
    const say = (...types: ('volume' | 'folder')[]) =>
      describeKeptData(
        types.map((type) => ({ type, name: 'a', content: 'b' })),
        'h1',
      ).join('\n')
    assert.match(say(), /^no data of a service was found on h1/)
    assert.match(say('volume'), /volume prune.*machine: docker volume rm VOLUME$/s)
    assert.match(say('folder'), /a: b\nto use it.*machine: rm -r FOLDER$/s)
  })
})

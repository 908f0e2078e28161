import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createReplicaCatalog,
  withLostHosts,
} from '../../../src/cluster/catalog/replicas/replica-catalog.ts'
import type {
  CatalogReplica,
  ReplicaListing,
} from '../../../src/cluster/catalog/replicas/schema.ts'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import { createServiceDiffer } from '../../../src/events/bus/service-events.ts'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import {
  catalogHost,
  catalogReplica,
  catalogService,
  shopListing,
  withReplica,
} from '../../cluster/catalog/listings.ts'

const NODE_START = 5_000

const follow = (saved?: ReplicaListing) => {
  const catalog = createReplicaCatalog(saved)
  const diff = createServiceDiffer(catalog.snapshot(), NODE_START)
  const events = (listing: ReplicaListing) => {
    catalog.apply(listing)
    return diff(catalog.snapshot())
  }
  const types = (listing: ReplicaListing) => events(listing).map(({ type }) => type)
  return { events, types }
}

const web = (change: Partial<CatalogReplica>) => withReplica(shopListing(), 'shop/web/2', change)

describe('the events of a replica', () => {
  const stories: Record<string, [Partial<CatalogReplica>, ...string[]][]> = {
    'a start': [
      [{ health: 'waiting' }],
      [{ health: 'starting' }, 'started'],
      [{}, 'ready'],
      [{ since: 9 }],
    ],
    'a start that was seen only at its end': [[{ health: 'waiting' }], [{}, 'started', 'ready']],
    'a failing health check': [
      [{ health: 'unhealthy' }, 'unhealthy'],
      [{ health: 'unhealthy', reason: 'again' }],
      [{}, 'ready'],
    ],
    'a crash loop, however often it restarts': [
      [{ health: 'crash-loop', run: 'aaaa.2' }, 'crash-loop'],
      [{ health: 'crash-loop', run: 'aaaa.3' }],
      [{ run: 'aaaa.3' }, 'ready'],
    ],
    'an update without a gap': [[{ run: 'bbbb.0' }, 'started', 'ready']],
    'a stop and a start': [
      [{ health: 'stopped' }, 'stopped'],
      [{ health: 'starting' }, 'started'],
    ],
    'a host that was only out of sight': [[{ health: 'unknown' }], [{}]],
    'a failover, also by way of no host': [
      [{ health: 'unknown' }],
      [{ health: 'waiting', host: undefined }],
      [{ health: 'waiting', host: 'id1' }, 'moved'],
      [{ host: 'id1' }, 'started', 'ready'],
    ],
    'a job that was seen only when done': [
      [{ health: 'waiting' }],
      [{ health: 'done' }, 'started', 'stopped'],
      [{ health: 'done', since: 9 }],
    ],
  }
  for (const [name, steps] of Object.entries(stories)) {
    test(`${name} is one event for each change`, () => {
      const { types } = follow(shopListing())
      assert.deepEqual(
        steps.map(([change]) => types(web(change))),
        steps.map(([, ...expected]) => expected.map((type) => `replica-${type}`)),
      )
    })
  }

  test('name both hosts of a move, and a replica that was removed', () => {
    const { events } = follow(shopListing())
    const subject = { id: 'shop/web/2', project: 'shop', service: 'web', number: 2, host: 'h1' }
    assert.deepEqual(events(web({ host: 'id1' }))[0], {
      type: 'replica-moved',
      subjects: [{ ...subject, from_host: 'h2' }],
    })
    assert.deepEqual(events(shopListing({ replicas: shopListing().replicas.slice(0, 2) })), [
      { type: 'replica-stopped', subjects: [{ ...subject, reason: 'removed' }] },
    ])
  })
})

test('a new node hears only of what has happened since it started', () => {
  const events = follow().events(web({ since: NODE_START + 1 }))
  assert.deepEqual(
    events.map(({ type, subjects }) => `${type} ${subjects.map(({ id }) => id)}`),
    ['replica-started shop/web/2', 'replica-ready shop/web/2'],
  )
})

test('a host is lost once and back once, and one that leaves is not lost', () => {
  const { types } = follow(shopListing())
  assert.deepEqual(types(withLostHosts(shopListing(), () => true)), ['host-lost'])
  assert.deepEqual(types(withLostHosts(shopListing(), () => true)), [])
  assert.deepEqual(types(shopListing()), ['host-back'])
  assert.deepEqual(
    types(shopListing({ hosts: [catalogHost(1), catalogHost(2, { state: 'left' })] })),
    [],
  )
})

test('a release is reported when it ends, and not again from a host that lags behind', () => {
  const released = (number: number, outcome: string) =>
    shopListing({
      services: [
        catalogService('shop/db'),
        catalogService('shop/web', { release: { id: `r${number}`, number, outcome } }),
      ],
    })
  const { types } = follow(released(1, 'deployed'))
  const steps = [
    released(2, 'deployed'),
    released(1, 'deployed'),
    released(2, 'deployed'),
    released(3, 'rolled-back'),
    released(4, 'failed'),
  ]
  assert.deepEqual(steps.map(types), [
    ['release-finished'],
    [],
    [],
    ['release-rolled-back'],
    ['release-failed'],
  ])
})

test('a thousand replicas that change at once are one event, of which the history lists a hundred', () => {
  const all = (health: CatalogReplica['health']) =>
    shopListing({
      replicas: Array.from({ length: 1_000 }, (_, n) =>
        catalogReplica(`shop/web/${n + 1}`, { health }),
      ),
    })
  const [event, ...others] = follow(all('ready')).events(all('unhealthy'))
  assert.deepEqual([event?.subjects.length, others], [1_000, []])
  const history = createEventHistory({ log: SILENT_LOG })
  history.add(event!)
  const [{ subjects, more_subjects } = {}] = history.since(0)
  assert.deepEqual([subjects?.length, more_subjects], [100, 900])
})

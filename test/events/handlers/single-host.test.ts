import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EventSubject, NodeEvent, ServiceEvent } from '../../../src/events/bus/types.ts'
import { createSingleHostFilter, forProject } from '../../../src/events/handlers/single-host.ts'

const event = (type: ServiceEvent['type'], ...subjects: EventSubject[]): NodeEvent => ({
  id: type,
  index: 1,
  time: '',
  type,
  subjects,
})
const hosts = (...names: string[]) => names.map((name) => ({ id: `id of ${name}`, name }))
const crash = event('replica-crash-loop', { id: 'shop/web/1', project: 'shop' })

test('only the first host handles an event', () => {
  const handled = ['h1', 'h2'].map((name) =>
    createSingleHostFilter(`id of ${name}`, () => 0)(crash, hosts('h1', 'h2')),
  )
  assert.deepEqual(handled, [[crash], []])
})

test('a host that takes over handles what the lost one may have missed, and nothing older', () => {
  let now = 0
  const filter = createSingleHostFilter('id of h2', () => now)
  filter(event('replica-ready'), hosts('h1', 'h2'))
  now = 20_000
  filter(crash, hosts('h1', 'h2'))
  now = 28_000
  const lost = event('host-lost', { id: 'h1' })
  assert.deepEqual(filter(lost, hosts('h2')), [crash, lost])
})

test('the return of the first host is handled by the next one', () => {
  const back = event('host-back', { id: 'h1' })
  assert.deepEqual(createSingleHostFilter('id of h2', () => 0)(back, hosts('h1', 'h2')), [back])
})

test('a project hears of hosts, and of its own replicas only', () => {
  const lost = event('host-lost', { id: 'h1' })
  assert.deepEqual(
    [forProject(lost, 'blog'), forProject(crash, 'blog'), forProject(crash, 'shop')],
    [lost, undefined, crash],
  )
})

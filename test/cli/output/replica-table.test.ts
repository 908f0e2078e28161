import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderPlacement } from '../../../src/cli/output/replica-table.ts'
import type { Screen } from '../../../src/lib/terminal/screen.ts'
import { CLOCK, PLACEMENT } from '../../views/diagnosis/placement-fixture.ts'

const render = (columns: number | undefined): string[] => {
  const screen = { columns, paint: (_, text) => text } as Screen
  const machines = { hosts: PLACEMENT.hosts, members: [] }
  const lines = renderPlacement(PLACEMENT, machines, screen, CLOCK).trimEnd().split('\n')
  return lines.slice(lines.indexOf('') + 1)
}

describe('the table of replicas', () => {
  test('has all columns at 80, with the notes below their rows', () => {
    assert.deepEqual(render(80), [
      'REPLICA        IMAGE         RELEASE  STATE       RESTARTS  AGE  HOST  PORTS',
      'shop/web.1     …hop/web:1.4  4        running     0         10m  h1    8080->80…',
      '    pending update to release 5 (registry.example.com/shop/web:1.5): waits for',
      '    migrate to succeed',
      'shop/cache.1   redis:7       1        running     0         10m  h1    -',
      '    pending update to release 2: waits for migrate to succeed',
      'shop/worker.1  shop-worker   2        crash-loop  17        4s   h1    -',
      '    crashed 17 times, last 4s ago: exited with code 3: "queue is gone"',
      'shop/search.1  shop-search   1        starting    0         2s   h1    -',
      'shop/cron.1    shop-cron     1        unknown     0         10m  h1    -',
      '    may have ended',
      'shop/mail.1    shop-mail     1        unknown     -         -    h2    -',
      '    its host is unreachable',
    ])
  })

  test('cuts nothing at 120', () => {
    assert.doesNotMatch(render(120).join('\n'), /…/)
    assert.ok(render(120).every((line) => line.length <= 120))
  })

  test('has one line of eight fields and a note for each replica in a pipe', () => {
    const [header, ...rows] = render(undefined).map((line) => line.split(/ +/))
    assert.equal(header?.join(' '), 'REPLICA IMAGE RELEASE STATE RESTARTS AGE HOST PORTS NOTE')
    assert.deepEqual(
      rows.map((fields) => `${fields[3]} ${fields[6]}`),
      ['running h1', 'running h1', 'crash-loop h1', 'starting h1', 'unknown h1', 'unknown h2'],
    )
  })
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderVolumes } from '../../../src/cli/output/volume-table.ts'
import type { Screen } from '../../../src/lib/terminal/screen.ts'
import type { MoveView } from '../../../src/views/custody-view.ts'
import { describeMove } from '../../../src/views/diagnosis/custody-notes.ts'

const screen = { paint: (_, text) => text } as Screen

const render = (bytes: number | undefined, file_bytes: number | undefined): string =>
  renderVolumes(
    [{ name: 'data', host: 'h1', host_id: '1', state: 'standby', copies: [], bytes, file_bytes }],
    screen,
  )

test('a sparse copy has the size of its files, and a note with its space on disk', () => {
  assert.match(render(8.38e6, 165e6), /h1 +165MB +standby +sparse, takes 8\.38MB on disk\n/)
})

test('any other volume has its space on disk, if that is known', () => {
  assert.match(render(165e6, 164e6), /h1 +165MB +standby\n/)
  assert.match(render(4_096, 90_000), /h1 +4\.1kB +standby\n/)
  assert.match(render(undefined, undefined), /h1 +- +standby\n/)
})

test('a move names no total once it has sent more, as it does for sparse files', () => {
  const describe = (sent_bytes: number) =>
    describeMove({ phase: 'copying', sent_bytes, total_bytes: 23e6 } as MoveView, { hosts: [] })
  assert.match(describe(20e6), /: copying, 20 of about 23 MB$/)
  assert.match(describe(114e6), /: copying, 114 MB so far$/)
})

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const SCRIPT = join(ROOT, 'recipes/mariadb/bin/db-decide')

const noData = (state: string): string => `${state} - - -1 -`
const EMPTY = noData('empty')
const COPYING = noData('copying')
const DAMAGED = noData('damaged')
const ABSENT = noData('absent')
const BUSY = noData('busy')
const stopped = (position: number, group = '1,2,3', cluster = 'aa'): string =>
  `stopped - ${cluster} ${position} ${group}`
const running = (position: number, cluster = 'aa', origin = '-'): string =>
  `writer - ${cluster} ${position} ${origin}`

type Situation = { founding?: boolean; request?: 'start-here' | 'discard-copy' }

const decide = (me: number, reports: string[], { founding, request }: Situation = {}): string =>
  execFileSync('bash', [SCRIPT, `${me}`, `${founding ?? false}`, request ?? ''], {
    input: reports.map((report, index) => `${index + 1} ${report}\n`).join(''),
    encoding: 'utf8',
  }).trim()

/** What the members do that can decide anything, such as `wait start wait`. */
const actions = (reports: string[], situation?: Situation): string =>
  reports
    .flatMap((report, index) =>
      /^(absent|busy|writer)/.test(report)
        ? []
        : decide(index + 1, reports, situation).split(' ', 1),
    )
    .join(' ')

describe('a member of the MariaDB recipe', () => {
  const founding = { founding: true }

  test('creates a database only as the first of a new service whose members are all empty', () => {
    assert.equal(actions([EMPTY], founding), 'create')
    assert.equal(actions([EMPTY, EMPTY, EMPTY], founding), 'create wait wait')
    assert.equal(actions([EMPTY, EMPTY, EMPTY]), 'wait wait wait')
    for (const other of [ABSENT, BUSY, DAMAGED, stopped(5)])
      assert.match(decide(1, [EMPTY, EMPTY, other], founding), /^wait .*db\.3/)
  })

  test('starts a database that was created, and never ran', () => {
    assert.equal(actions([stopped(-1, '-', '00'), EMPTY, EMPTY], founding), 'start wait wait')
  })

  test('starts after a power cut if it is the newest, or the first of equal ones', () => {
    assert.equal(actions([stopped(9), stopped(10), stopped(8)]), 'wait start wait')
    assert.equal(actions([stopped(9), stopped(10), stopped(10)]), 'wait start wait')
    assert.equal(actions([stopped(10), stopped(10), BUSY]), 'wait wait')
  })

  test('waits for each member of the last group, and names the way out', () => {
    for (const lost of [ABSENT, EMPTY, DAMAGED, stopped(-1)])
      assert.match(
        decide(2, [stopped(9), stopped(10), lost]),
        /^wait the data of db\.3 is missing.* serfnode exec db\.2 db-recover start-here$/,
      )
    assert.equal(actions([EMPTY, EMPTY, stopped(10)]), 'wait wait wait')
    assert.match(decide(1, [stopped(10)]), /^wait the data of db\.2, db\.3 is missing/)
  })

  test('does not wait for one that had left the group, or was only copying', () => {
    assert.equal(actions([stopped(10, '1,2'), stopped(9, '1,2'), ABSENT]), 'start wait')
    assert.equal(actions([COPYING, COPYING, stopped(10)]), 'wait wait start')
  })

  test('does not start while most members are silent, though it was the last to stop', () => {
    assert.equal(actions([stopped(10, '1'), ABSENT, ABSENT]), 'wait')
    assert.equal(actions([stopped(10, '1'), EMPTY, ABSENT]), 'start wait')
  })

  test('does not choose between two databases', () => {
    assert.equal(actions([stopped(3, '1', 'bb'), stopped(9, '2'), EMPTY]), 'wait wait wait')
  })

  test('joins a running database only if that contains its data', () => {
    assert.equal(actions([running(10), EMPTY, COPYING], founding), 'join join')
    assert.equal(actions([running(10), stopped(10), stopped(11)]), 'join wait')
    assert.equal(actions([running(99, 'bb'), stopped(10), DAMAGED]), 'wait wait')
    assert.equal(actions([running(99, 'bb', 'aa:10'), stopped(10), stopped(11)]), 'join wait')
  })

  test('obeys start-here only with the newest data, and while no other runs', () => {
    const request = { request: 'start-here' } as const
    assert.equal(actions([stopped(9), stopped(10), EMPTY], request), 'wait start-here wait')
    assert.equal(actions([stopped(10), running(5, 'bb'), ABSENT], request), 'wait')
    assert.equal(actions([EMPTY, EMPTY, EMPTY], { ...request, ...founding }), 'wait wait wait')
  })

  test('obeys discard-copy only beside a running database', () => {
    const request = { request: 'discard-copy' } as const
    const reports = [running(5, 'bb'), stopped(10), DAMAGED]
    assert.equal(actions(reports, request), 'discard-copy discard-copy')
    assert.equal(actions([stopped(9), stopped(10), DAMAGED], request), 'wait wait wait')
  })
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseStatus } from '../../src/views/node-status.ts'

const identity = { id: 'web.1', name: 'web', role: 'web', cluster: 'default', phase: 'up' }
const child = { name: 'app', container: 'app_app_web', image: 'app', state: 'up', restarts: 0 }
const parse = (status: unknown) => parseStatus(JSON.stringify(status))

describe('parseStatus', () => {
  test('keeps all known fields', () => {
    const more = { since: 's', last_reason: 'r', next_try: 't', waiting_for: ['role db'] }
    const full = { ...child, ...more, warnings: ['slow'] }
    const missing = [{ id: 'db.2', name: 'db', role: 'db', state: 'cut or dead', since: 's' }]
    const partition = { split: true, isolated: false, seen: 1, known: 2, missing }
    const advertised = { reach: 'hosts', peer_port: '17947', epoch: '2', serf_ip: '10.0.0.1' }
    const status = {
      ...identity,
      ...advertised,
      warnings: ['careful'],
      partition,
      children: [full],
    }
    assert.deepEqual(parse(status), status)
  })

  test('defaults missing lists, and drops unknown fields', () => {
    assert.deepEqual(parse({ ...identity, secret: 1 }), { ...identity, warnings: [], children: [] })
    const [parsed] = parse({ ...identity, children: [{ ...child, secret: 1 }] })?.children ?? []
    assert.deepEqual(parsed, { ...child, warnings: [] })
  })

  test('returns undefined if any part is invalid', () => {
    const withChild = (change: object) => ({ ...identity, children: [{ ...child, ...change }] })
    const invalid: unknown[] = [null, 1, 'x', [], {}]
    for (const key of Object.keys(identity))
      invalid.push({ ...identity, [key]: 1 }, { ...identity, [key]: undefined })
    invalid.push(
      { ...identity, warnings: 'many' },
      { ...identity, warnings: [1] },
      { ...identity, children: [null] },
    )
    for (const key of Object.keys(child))
      invalid.push(withChild({ [key]: null }), withChild({ [key]: undefined }))
    invalid.push(
      withChild({ restarts: '1' }),
      withChild({ since: 1 }),
      withChild({ next_try: 1 }),
      withChild({ last_reason: [] }),
    )
    invalid.push(
      withChild({ waiting_for: 'db' }),
      withChild({ waiting_for: [1] }),
      withChild({ warnings: {} }),
    )
    const partition = { split: true, isolated: false, seen: 1, known: 2, missing: [] }
    for (const key of Object.keys(partition)) {
      invalid.push({ ...identity, partition: { ...partition, [key]: 'x' } })
    }
    invalid.push({ ...identity, partition: { ...partition, missing: [{ id: 1 }] } })
    for (const status of invalid) assert.equal(parse(status), undefined, JSON.stringify(status))
    for (const text of [undefined, '', '{"id": "we']) assert.equal(parseStatus(text), undefined)
  })
})

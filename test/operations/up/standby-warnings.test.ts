import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatAdvice } from '../../../src/lib/steps.ts'
import { listStandbyWarnings } from '../../../src/operations/up/guards/warnings.ts'

const failover = { after: 300_000, max_loss: 300_000 }
const warn = (standby: object, ...names: string[]) =>
  listStandbyWarnings(
    { web: {}, db: { standby } },
    names.map((name) => ({ name })),
  )
    .map((advice) => formatAdvice(advice))
    .join('\n')

test('up warns of a standby copy or a failover for which hosts are missing', () => {
  assert.match(warn({}, 'h1'), /^db gets no standby copy until there is a second host$/)
  assert.match(warn({ host: 'h9' }, 'h1', 'h2'), /until there is a host h9$/)
  assert.match(
    warn({ failover }, 'h1', 'h2'),
    /^db does not fail over by itself.*: serfnode promote db$/,
  )
  assert.equal(warn({ failover, host: 'h2' }, 'h1', 'h2', 'h3'), '')
})

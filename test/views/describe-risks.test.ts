import assert from 'node:assert/strict'
import { test } from 'node:test'
import { summarizeRisks } from '../../src/views/text/describe-risks.ts'

const summarize = (code: string, names: readonly string[], subject?: string): string =>
  summarizeRisks(
    names.map((name) => ({
      host: 'h1',
      code,
      ...(subject && { subject }),
      services: [`blog/${name}`],
      sources: [`blog/${name}`],
    })),
  ).join('\n')

test('a summary has a command for each service that it names', () => {
  assert.match(
    summarize('no-copy', ['db', 'wordpress']),
    /with: serfnode volume copy blog\/db; and: serfnode volume copy blog\/wordpress\n/,
  )
})

test('a summary has a command once that helps several services', () => {
  assert.match(summarize('drained', ['db', 'web'], 'h2'), /with: serfnode host undrain h2\n/)
})

test('a summary of many services has one command as the example, and points to the whole list', () => {
  const summary = summarize('no-copy', ['a', 'b', 'c', 'd', 'e'])
  assert.equal(summary.match(/volume copy/g)?.length, 1)
  assert.match(summary, /for the whole list: serfnode what-if$/)
})

test('the advice for an anonymous volume spells out the mount and the keys to add', () => {
  assert.match(
    summarize('anonymous-volume', ['db'], '/data'),
    /add keep:\/unused to the service's volumes, and declare the volume keep with x-serfnode: \{ standby/,
  )
})

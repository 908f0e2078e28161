import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatGoDuration, parseDuration, parseSize } from '../../src/spec/units.ts'

test('a duration is the sum of its terms, in the requested unit', () => {
  assert.equal(parseDuration('1m30s', 'ms'), 90_000)
  assert.equal(parseDuration('1.5h', 's'), 5400)
  assert.equal(parseDuration('1w1d', 'h'), 192)
  assert.equal(parseDuration('2ms3us4ns', 'ns'), 2_003_004)
})

test('a malformed duration is rejected', () => {
  for (const text of ['', '5', 's', '-1s', '1.s', '1m 30s', '1m30', '1S', '1y']) {
    assert.equal(parseDuration(text, 'ms'), undefined, text)
  }
})

test('a caller can restrict the units, forbid chained terms and allow a bare number', () => {
  assert.equal(parseDuration('1d', 'ms', { units: ['s', 'h'] }), undefined)
  assert.equal(parseDuration('1m30s', 'ms', { compound: false }), undefined)
  assert.equal(parseDuration('1.5', 'ms', { defaultUnit: 's' }), 1500)
  assert.equal(parseDuration('1m30', 'ms', { defaultUnit: 's' }), undefined)
})

test('durations are formatted as Compose prints them', () => {
  const formatted = [0, 999, 1500, 500e6, 90e9, 3_600e9].map(formatGoDuration)
  assert.deepEqual(formatted, ['0s', '999ns', '1.5µs', '500ms', '1m30s', '1h0m0s'])
})

test('sizes use binary prefixes in any spelling', () => {
  for (const text of ['64m', '64M', '64mb', '64 MiB', '65536k', '67108864', '67108864b']) {
    assert.equal(parseSize(text), 64 * 1024 ** 2, text)
  }
  assert.equal(parseSize('1.5t'), 1.5 * 1024 ** 4)
})

test("a size is rejected if it is malformed or its prefix is above the caller's maximum", () => {
  for (const text of ['', 'm', '-1', '1x', '1  m']) assert.equal(parseSize(text), undefined, text)
  assert.equal(parseSize('1t', 'g'), undefined)
})

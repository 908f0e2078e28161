import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ports } from '../../../src/spec/container/ports.ts'
import { volume } from '../../../src/spec/container/volumes.ts'
import {
  address,
  boolean,
  cpuCount,
  duration,
  imageName,
  memoryLimit,
  signal,
} from '../../../src/spec/yaml/scalars.ts'
import { suggest } from '../../../src/spec/yaml/suggest.ts'
import type { ValueParser } from '../../../src/spec/yaml/value-parser.ts'
import { stringValue } from '../../../src/spec/yaml/yaml-value.ts'
import { load } from '../load.ts'

const read = <T>(parser: ValueParser<T>, text: string): T | undefined =>
  parser.read(stringValue(text, 'X', { report: () => {}, warn: () => {} }))

const assertParses = <T>(parser: ValueParser<T>, table: Record<string, T | undefined>) => {
  for (const [text, value] of Object.entries(table)) {
    assert.deepEqual(read(parser, text), value, `"${text}"`)
  }
}

test('durations are parsed into milliseconds', () => {
  assertParses(duration, {
    '10s': 10_000,
    '1m30s': 90_000,
    '1h': 3_600_000,
    '250ms': 250,
    '1.5s': 1500,
    '24h': 86_400_000,
    '25h': undefined,
    '10': undefined,
    s: undefined,
    '-1s': undefined,
    '1s 2s': undefined,
  })
})

test('memory limits are parsed into bytes', () => {
  const MIB = 1024 ** 2
  assertParses(memoryLimit, {
    '256m': 256 * MIB,
    '256MB': 256 * MIB,
    '256 MiB': 256 * MIB,
    '256Mi': 256 * MIB,
    '1g': 1024 * MIB,
    '6144k': 6 * MIB,
    '6291456': 6 * MIB,
    '6291456b': 6 * MIB,
    '6291455': undefined,
    '0': undefined,
    '1t': undefined,
    m: undefined,
    '9999999999999999g': undefined,
  })
})

test('a CPU limit is a positive decimal number', () => {
  assertParses(cpuCount, {
    '0.5': 0.5,
    '2': 2,
    '.5': 0.5,
    '0': undefined,
    '': undefined,
    '1e3': undefined,
  })
})

test('booleans also accept the spellings of YAML 1.1', () => {
  assertParses(boolean, {
    true: true,
    Yes: true,
    on: true,
    '1': true,
    no: false,
    OFF: false,
    y: true,
    ja: undefined,
  })
})

test('signal names are normalized', () => {
  assertParses(signal, {
    SIGTERM: 'SIGTERM',
    int: 'SIGINT',
    'sigrtmin+3': 'SIGRTMIN+3',
    '9': '9',
    '0': undefined,
    '65': undefined,
    TREM: undefined,
  })
})

test('image names follow the rules of Docker', () => {
  const valid = [
    'nginx',
    'nginx:1.27-alpine',
    'library/nginx',
    'localhost:5000/a/b__c:x',
    'Registry.example/a',
    `a@sha256:${'0'.repeat(64)}`,
    `a:b@sha256:${'0'.repeat(64)}`,
    `sha256:${'a'.repeat(64)}`,
    'abcdef012345',
  ]
  for (const name of valid) assert.equal(read(imageName, name), name)
  const invalid = [
    '',
    'Nginx',
    'a b',
    'a:',
    ':a',
    'a/',
    '/a',
    'a//b',
    'a:b:c',
    '-a',
    'a@sha256:1',
    '$A',
  ]
  for (const name of invalid) assert.equal(read(imageName, name), undefined, name)
})

test('an address that other nodes cannot reach is rejected', () => {
  for (const valid of [
    '10.0.0.1',
    '172.17.0.2',
    '192.168.1.1',
    '8.8.8.8',
    'fd00::1',
    '2001:db8::1',
  ]) {
    assert.equal(read(address, valid), valid)
  }
  const invalid = [
    '0.0.0.0',
    '127.0.0.1',
    '169.254.1.1',
    '224.0.0.1',
    '255.255.255.255',
    '::',
    '::1',
    'fe80::1',
    'ff02::1',
    '::ffff:127.0.0.1',
    'web',
    '10.0.0',
    '10.0.0.1:80',
  ]
  for (const text of invalid) assert.equal(read(address, text), undefined, text)
})

test('a role that is not a valid host name is accepted with a warning', async () => {
  for (const role of ['my.role', '0x7f', 'my role']) {
    const { settings, warnings } = await load('', { env: { ROLE: role } })
    assert.equal(settings.role, role)
    assert.match(warnings.join('\n'), new RegExp(`role "${role}" is not a valid host name`))
  }
  assert.deepEqual((await load('', { env: { ROLE: 'web' } })).warnings, [])
})

test('malformed ports are rejected', () => {
  for (const invalid of [
    '',
    ':80',
    '80:',
    'a',
    '0',
    '80/sctp',
    '80/',
    '1:2:3',
    '1-200',
    '5-3',
    '1-2-3',
  ]) {
    assert.equal(read(ports, invalid), undefined, invalid)
  }
  const anyHostPort = { container: 80, protocol: 'tcp', address: '127.0.0.1' } as const
  assert.deepEqual(read(ports, '127.0.0.1::80'), [anyHostPort])
  assert.equal(read(ports, '1-100')?.length, 100)
})

test('malformed volumes and relative paths are rejected', () => {
  const invalid = [
    '',
    'data',
    'data:',
    ':/x',
    './a:/b',
    '../a:/b',
    '~/a:/b',
    'a:/b',
    'x:y',
    '/a:/',
    '/',
    '/a:/b:x',
    '/a:/b:ro:rw',
    '/a:/serfnode',
  ]
  for (const text of invalid) assert.equal(read(volume, text), undefined, text)
  const root = { type: 'bind', source: '/', target: '/host', read_only: false } as const
  assert.deepEqual(read(volume, '/:/host/'), root)
})

test('a suggestion is made only for a similar name', () => {
  const names = ['image', 'environment', 'links', 'volumes', 'volumes_from']
  const typos: Record<string, string> = {
    imgae: 'image',
    Image: 'image',
    enviroment: 'environment',
    env: 'environment',
    link: 'links',
    'volumes-from': 'volumes_from',
    volumez: 'volumes',
  }
  for (const [typo, intended] of Object.entries(typos)) {
    assert.equal(suggest(typo, names), `; did you mean "${intended}"?`, typo)
  }
  for (const unrelated of ['x', 'secrets', '', 'y'.repeat(9999)])
    assert.equal(suggest(unrelated, names), '', unrelated)
})

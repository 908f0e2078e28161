import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { escapeText } from '../../../src/cluster/catalog/escape-text.ts'
import { isMemberName, isValidNodeName, isValidRole } from '../../../src/cluster/catalog/fields.ts'
import { isHostName } from '../../../src/lib/host-name.ts'

describe('names', () => {
  test('a host name is one label', () => {
    for (const name of [
      'rabbit',
      'no_role',
      'ipython1',
      'a',
      'A-1',
      '_x',
      '9lives',
      'x'.repeat(63),
    ]) {
      assert.ok(isHostName(name), name)
    }
  })

  test('a host name is not a number, an external name or a name of the local machine', () => {
    const bad = ['', 'my role', '10', '0x7f', 'bank.com', '-a', 'a-', 'localhost', 'LOCALHOST']
    for (const name of [...bad, 'ip6-loopback', 'x'.repeat(64), 'a\nb', 'é', 'a/b', '0X1']) {
      assert.equal(isHostName(name), false, JSON.stringify(name))
    }
  })

  test('a role may contain spaces and dots, and need not be a host name', () => {
    for (const role of ['my role', 'a.b', '10', 'x'.repeat(128), 'a#b', 'C++']) {
      assert.ok(isValidRole(role), role)
    }
  })

  test('a role is not a path, has only printable ASCII and is not too long', () => {
    const bad = [
      '',
      ' ',
      ' a',
      'a ',
      '.',
      '..',
      'a/b',
      'a\\b',
      '__proto__',
      'localhost',
      'evil.localhost',
      'a\n',
    ]
    for (const role of [...bad, 'a\u2028', 'r\u0430bbit', '\x1b[2J', 'x'.repeat(129), 'a\x7f']) {
      assert.equal(isValidRole(role), false, JSON.stringify(role))
    }
  })

  test('generated names are accepted', () => {
    for (const name of ['no_role-0123ab', 'mysql', 'my.host', 'a'])
      assert.ok(isValidNodeName(name), name)
    assert.ok(isMemberName('no_role-0123ab.c0ffee'))
  })

  test('a node name has dots only between its labels, and a limited length', () => {
    for (const name of [
      '',
      '.',
      '..',
      'a..b',
      '.a',
      'a.',
      'a b',
      'a\n',
      '__proto__',
      'localhost',
    ]) {
      assert.equal(isValidNodeName(name), false, JSON.stringify(name))
    }
    assert.equal(isValidNodeName('x'.repeat(64)), false)
    assert.equal(isMemberName('x'.repeat(129)), false)
  })

  test('untrusted text is escaped to printable ASCII and truncated', () => {
    assert.equal(escapeText('a\nb\t\x1b[2J\\'), 'a\\nb\\t\\x1b[2J\\\\')
    assert.equal(escapeText('r\u0430bbit \u{1f600}\ud800'), 'r\\u{430}bbit \\u{1f600}\\u{d800}')
    assert.equal(escapeText('my role-1.abc'), 'my role-1.abc')
    assert.equal(escapeText('x'.repeat(300), 10), `${'x'.repeat(10)}...(300)`)
  })
})

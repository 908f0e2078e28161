import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { translateLegacyFlags } from '../../../src/cli/deploy/legacy-flags.ts'
import { serfnode } from '../harness.ts'

describe('the flags of 2015', () => {
  test('are the command deploy, in any order', () => {
    for (const line of ['--deploy --ip h1 --key /key', '--ip=h1 --user u --stop', '--docker']) {
      const words = line.split(' ')
      assert.deepEqual(translateLegacyFlags(words), ['deploy', ...words])
    }
    for (const line of ['stop web', 'deploy --ip h1', '--help', '--version', '']) {
      assert.deepEqual(translateLegacyFlags(line.split(' ')), line.split(' '))
    }
  })

  test('need a deed and a host', async () => {
    const without = await serfnode(['--ip', 'h1', '--key', '/key'])
    assert.deepEqual([without.code, without.stdout], [2, ''])
    assert.match(without.stderr, /expected one of --deploy, --stop or --docker/)
    const nowhere = await serfnode(['--deploy'])
    assert.equal(nowhere.code, 2)
    assert.match(nowhere.stderr, /--ip <host>/)
    const both = await serfnode(['--stop', '--deploy', '--ip', 'h1'])
    assert.match(both.stderr, /--stop cannot be used with/)
  })
  test('name a host without its user, and a key that is there', async () => {
    const user = await serfnode(['--stop', '--name', 'web', '--ip', 'ops@h1'])
    assert.deepEqual([user.code, user.stdout], [2, ''])
    assert.match(user.stderr, /--ip ops@h1: .*\n.*--user/)
    const key = await serfnode(['--stop', '--name', 'web', '--ip', 'h1', '--key', '/nowhere/key'])
    assert.equal(key.code, 2)
    assert.match(key.stderr, /read the key \/nowhere\/key/)
  })
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { translateLegacyFlags } from '../../../src/cli/options/flags-of-2015.ts'
import { serfnode } from '../harness.ts'

describe('the flags of 2015', () => {
  test('are translated to the deploy command, in any order', () => {
    for (const line of ['--deploy --ip h1 --key /key', '--ip=h1 --user u --stop', '--docker']) {
      const words = line.split(' ')
      assert.deepEqual(translateLegacyFlags(words), ['deploy', ...words])
    }
    for (const line of ['stop web', 'deploy --ip h1', '--help', '--version', '']) {
      assert.deepEqual(translateLegacyFlags(line.split(' ')), line.split(' '))
    }
  })

  test('need an action and a host', async () => {
    const noAction = await serfnode(['--ip', 'h1', '--key', '/key'])
    assert.deepEqual([noAction.code, noAction.stdout], [2, ''])
    assert.match(noAction.stderr, /expected one of --deploy, --stop or --docker/)
    const noHost = await serfnode(['--deploy'])
    assert.equal(noHost.code, 2)
    assert.match(noHost.stderr, /--ip <host>/)
    const both = await serfnode(['--stop', '--deploy', '--ip', 'h1'])
    assert.match(both.stderr, /--stop cannot be used with/)
  })
  test('reject a user in --ip and a missing key file', async () => {
    const user = await serfnode(['--stop', '--name', 'web', '--ip', 'ops@h1'])
    assert.deepEqual([user.code, user.stdout], [2, ''])
    assert.match(user.stderr, /--ip ops@h1: .*\n.*--user/)
    const key = await serfnode(['--stop', '--name', 'web', '--ip', 'h1', '--key', '/nowhere/key'])
    assert.equal(key.code, 2)
    assert.match(key.stderr, /read the key \/nowhere\/key/)
  })
})

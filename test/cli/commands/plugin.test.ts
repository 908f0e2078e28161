import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { extractEngineFlags } from '../../../src/cli/options/engine-flags.ts'
import { withoutPluginName } from '../../../src/cli/plugin/plugin-line.ts'
import { installPlugin } from '../../../src/operations/plugin/plugin-files.ts'
import { serfnode } from '../harness.ts'

describe('serfnode plugin, beside a real Compose', () => {
  let config: string
  const path = (name = '') => join(config, 'cli-plugins', name)
  const read = (name: string) => readFile(path(name), 'utf8')
  const plugin = (...words: string[]) =>
    serfnode(['--config', config, 'plugin', ...words], { env: { HOME: config } })

  beforeEach(async () => {
    config = await mkdtemp(join(tmpdir(), 'serfnode-plugin-'))
    await mkdir(path())
    await writeFile(path('docker-compose'), 'real')
  })
  afterEach(() => rm(config, { recursive: true }))

  test('restores it, also if each command is repeated', async () => {
    for (const command of ['install', 'install', 'rm', 'rm'])
      assert.equal((await plugin(command, '--compose')).code, 0)
    assert.equal(await read('docker-compose'), 'real')
    assert.deepEqual(await readdir(path()), ['docker-compose', 'docker-serfnode'])
  })

  test('restores it after an installation that was killed halfway', async () => {
    await plugin('install', '--compose')
    await rm(path('docker-compose'))
    await plugin('rm')
    assert.equal(await read('docker-compose'), 'real')
  })

  test('overwrites neither it nor a newer one', async () => {
    await plugin('install', '--compose')
    await writeFile(path('docker-compose'), 'newer')
    assert.match((await plugin('install', '--compose')).stderr, /cannot keep/)
    await plugin('rm')
    assert.deepEqual(
      [await read('docker-compose'), await read('original-docker-compose')],
      ['newer', 'real'],
    )
  })

  test('refuses if Docker would find another one first', async () => {
    await writeFile(join(config, 'config.json'), JSON.stringify({ cliPluginsExtraDirs: [config] }))
    await writeFile(join(config, 'docker-compose'), 'first')
    assert.match((await plugin('install', '--compose')).stderr, /Docker would go on using/)
    assert.deepEqual(await readdir(path()), ['docker-compose'])
  })

  test('writes a script that keeps unusual paths and arguments intact', async () => {
    await installPlugin('compose', ['printf', '%s|', "Ann's $HOME"], {
      target: path(),
      earlier: [],
    })
    assert.equal(String(execFileSync(path('docker-compose'), ['a b'])), "Ann's $HOME|compose|a b|")
  })
})

describe("Docker's command line for a plugin", () => {
  test("loses the plugin's name, and no other word", () => {
    const cases = {
      '-c serfnode serfnode logs serfnode': '-c serfnode logs serfnode',
      'compose -c compose compose ps compose': 'compose -c compose ps compose',
      'compose help compose up': 'compose help up',
      'help compose': 'help compose',
    }
    for (const [line, expected] of Object.entries(cases))
      assert.equal(withoutPluginName(line.split(' ')).join(' '), expected)
  })

  test('has global flags in any spelling', () => {
    assert.deepEqual(
      extractEngineFlags('-Dl info -Htcp://a --tls --tlsverify=0 --tlskey k ps -c'.split(' ')),
      {
        engine: { host: 'tcp://a', tls: true, tlsverify: false, tlskey: 'k' },
        argv: ['ps', '-c'],
      },
    )
  })
})

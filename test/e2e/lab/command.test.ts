// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { tryRun } from '../../../scripts/setup/run.ts'
import { compileProgram } from '../../support/compile-program.ts'
import { attachLab } from '../../support/lab/lab.ts'
import { labNames } from '../../support/lab/names.ts'
import { noLab } from '../../support/lab/requirements.ts'

const id = `hand${process.pid}`
const SCRIPT = await compileProgram('scripts/lab.ts')

/** What `npm run lab --` runs, each time as a process of its own. */
const lab = (...args: string[]) => tryRun(process.execPath, [SCRIPT, '--lab', id, ...args])

const ok = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await lab(...args)
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`)
  return stdout
}

const faultsOf = async (host: string): Promise<string[]> => {
  const { hosts } = JSON.parse(await ok('status', '--json'))
  return hosts.find(({ name }: { name: string }) => name === host).faults
}

describe('npm run lab', { skip: noLab() }, () => {
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-lab-hand-'))
    const said = await ok('up', '2', '--no-image')
    assert.match(said, /h1 10\.77\.0\.11\n.*h2 10\.77\.0\.12/s)
  })
  after(async () => {
    if (existsSync(labNames(id).folder)) await (await attachLab(id)).close()
    await rm(folder, { recursive: true, force: true })
  })

  test('runs what it is told on a host, and ends as that does', async () => {
    assert.equal(await ok('exec', 'h2', 'hostname'), 'h2\n')
    const { code } = await lab('exec', 'h1', 'sh', '-c', 'exit 7')
    assert.equal(code, 7)
    assert.match(await ok('exec', 'h1', 'docker', 'info', '--format', '{{.Name}}'), /^h1$/m)
  })

  test('cuts, loses and heals, and tells what is wrong with which link', async () => {
    await ok('cut', 'h2')
    assert.deepEqual(await faultsOf('h2'), ['card down'])
    await ok('heal')
    await ok('cut', 'h2', '--from', 'h1')
    await ok('loss', '15', 'h2')
    assert.deepEqual(await faultsOf('h2'), ['does not hear h1', 'loses 15 %'])
    await ok('heal', 'h2')
    await ok('split', 'h1', 'h2')
    await ok('cut', 'h1', '--how', 'output')
    assert.deepEqual(await faultsOf('h1'), ['does not hear h2', 'cannot send to anybody'])
    await ok('heal')
    assert.match(await ok('status'), /^h1 +10\.77\.0\.11 +on +- +-$/m)
  })

  test('switches hosts off and on, and moves them', async () => {
    await ok('kill', 'h1')
    assert.match(await ok('status'), /^h1 +10\.77\.0\.11 +off/m)
    const { code, stderr } = await lab('exec', 'h1', 'true')
    assert.deepEqual([code, stderr], [1, 'host h1 is off\n'])
    await ok('boot', 'h1')
    const address = (await ok('readdress', 'h1')).trim()
    assert.match(await ok('exec', 'h1', 'ip', '-4', '-brief', 'addr'), new RegExp(`${address}/24`))
    await ok('stop', 'h1')
    await ok('boot', 'h1')
  })

  test('saves logs, and lists the labs there are', async () => {
    await ok('logs', folder)
    assert.ok(existsSync(join(folder, 'h2/dockerd.log')))
    const labs = JSON.parse(await ok('ls', '--json'))
    assert.deepEqual(
      labs.filter((each: { lab: string }) => each.lab === id).map(({ by }: { by: string }) => by),
      ['hand'],
    )
  })

  const slips: [string[], RegExp][] = [
    [['exec', 'h9', 'true'], /no host h9 in lab \w+, only h1, h2/],
    [['exec'], /which host/],
    [['cut'], /argument is missing/],
    [['cut', 'h1', '--how', 'axe'], /input, output or link/],
    [['cut', 'h1', '--how', 'link', '--from', 'h2'], /--from goes with/],
    [['cut', 'h1', '--from', 'h1'], /reaches itself/],
    [['split', 'h1', 'h1,h2'], /both sides/],
    [['loss', 'much'], /0 to 100/],
    [['readdress', 'h1', '8.8.8.8'], /addresses of 10\.77\.0/],
    [['up', 'three'], /no number of hosts/],
    [['up', '0', '--no-image'], /1 to 99 hosts/],
    [['fly'], /no command fly/],
    [['heal', '--now'], /no host --now|Unknown option/],
  ]
  test('refuses slips with exit 2 and a word about each', async () => {
    for (const [args, words] of slips) {
      const { code, stderr } = await lab(...args)
      assert.equal(code, 2, args.join(' '))
      assert.match(stderr, words)
      assert.doesNotMatch(stderr, /\n\s+at /, 'no stack')
    }
  })

  test('is up once, has help, and is gone after down', async () => {
    const again = await lab('up', '2', '--no-image')
    assert.equal(again.code, 1)
    assert.match(again.stderr, /there already.*down/)
    assert.match((await ok('help')).replace(/\s+/g, ' '), /cut HOST.*heal.*down/)
    assert.match(await ok('cut', '--help'), /^usage: .*cut HOST/)
    await ok('down')
    assert.equal(existsSync(labNames(id).folder), false)
    const { code, stderr } = await lab('status')
    assert.deepEqual([code, /there is no lab/.test(stderr)], [1, true])
  })
})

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

/** Runs what `npm run lab --` runs, each time in a new process. */
const lab = (...args: string[]) => tryRun(process.execPath, [SCRIPT, '--lab', id, ...args])

const succeed = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await lab(...args)
  assert.equal(code, 0, `${args.join(' ')}: ${stderr}`)
  return stdout
}

const listFaults = async (host: string): Promise<string[]> => {
  const { hosts } = JSON.parse(await succeed('status', '--json'))
  return hosts.find(({ name }: { name: string }) => name === host).faults
}

describe('npm run lab', { skip: noLab() }, () => {
  let folder = ''
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-lab-hand-'))
    const output = await succeed('up', '2', '--no-image')
    assert.match(output, /h1 10\.77\.0\.11\n.*h2 10\.77\.0\.12/s)
  })
  after(async () => {
    if (existsSync(labNames(id).folder)) await (await attachLab(id)).close()
    await rm(folder, { recursive: true, force: true })
  })

  test('runs a program on a host and returns its exit code', async () => {
    assert.equal(await succeed('exec', 'h2', 'hostname'), 'h2\n')
    const { code } = await lab('exec', 'h1', 'sh', '-c', 'exit 7')
    assert.equal(code, 7)
    assert.match(await succeed('exec', 'h1', 'docker', 'info', '--format', '{{.Name}}'), /^h1$/m)
  })

  test('injects and heals faults, and lists them per host', async () => {
    await succeed('cut', 'h2')
    assert.deepEqual(await listFaults('h2'), ['link down'])
    await succeed('heal')
    await succeed('cut', 'h2', '--from', 'h1')
    await succeed('loss', '15', 'h2')
    assert.deepEqual(await listFaults('h2'), ['drops packets from h1', 'loses 15 %'])
    await succeed('heal', 'h2')
    await succeed('split', 'h1', 'h2')
    await succeed('cut', 'h1', '--how', 'output')
    assert.deepEqual(await listFaults('h1'), [
      'drops packets from h2',
      'drops packets to all hosts',
    ])
    await succeed('heal')
    assert.match(await succeed('status'), /^h1 +10\.77\.0\.11 +on +- +-$/m)
  })

  test('switches hosts off and on, and changes their address', async () => {
    await succeed('kill', 'h1')
    assert.match(await succeed('status'), /^h1 +10\.77\.0\.11 +off/m)
    const { code, stderr } = await lab('exec', 'h1', 'true')
    assert.deepEqual([code, stderr], [1, 'host h1 is off\n'])
    await succeed('boot', 'h1')
    const address = (await succeed('readdress', 'h1')).trim()
    assert.match(
      await succeed('exec', 'h1', 'ip', '-4', '-brief', 'addr'),
      new RegExp(`${address}/24`),
    )
    await succeed('stop', 'h1')
    await succeed('boot', 'h1')
  })

  test('saves logs and lists labs', async () => {
    await succeed('logs', folder)
    assert.ok(existsSync(join(folder, 'h2/dockerd.log')))
    const labs = JSON.parse(await succeed('ls', '--json'))
    assert.deepEqual(
      labs.filter((entry: { lab: string }) => entry.lab === id).map(({ by }: { by: string }) => by),
      ['hand'],
    )
  })

  const invalidCalls: [string[], RegExp][] = [
    [['exec', 'h9', 'true'], /no host h9 in lab \w+, only h1, h2/],
    [['exec'], /which host/],
    [['cut'], /argument is missing/],
    [['cut', 'h1', '--how', 'axe'], /input, output or link/],
    [['cut', 'h1', '--how', 'link', '--from', 'h2'], /--from goes with/],
    [['cut', 'h1', '--from', 'h1'], /reaches itself/],
    [['split', 'h1', 'h1,h2'], /both sides/],
    [['loss', 'much'], /0 to 100/],
    [['readdress', 'h1', '8.8.8.8'], /addresses of 10\.77\.0/],
    [['up', 'three'], /not a number of hosts/],
    [['up', '0', '--no-image'], /1 to 99 hosts/],
    [['fly'], /no command fly/],
    [['heal', '--now'], /no host --now|Unknown option/],
  ]
  test('refuses invalid arguments with exit code 2 and a message', async () => {
    for (const [args, message] of invalidCalls) {
      const { code, stderr } = await lab(...args)
      assert.equal(code, 2, args.join(' '))
      assert.match(stderr, message)
      assert.doesNotMatch(stderr, /\n\s+at /, 'no stack')
    }
  })

  test('refuses a second up, has help, and removes the lab with down', async () => {
    const again = await lab('up', '2', '--no-image')
    assert.equal(again.code, 1)
    assert.match(again.stderr, /already exists.*down/)
    assert.match((await succeed('help')).replace(/\s+/g, ' '), /cut HOST.*heal.*down/)
    assert.match(await succeed('cut', '--help'), /^usage: .*cut HOST/)
    await succeed('down')
    assert.equal(existsSync(labNames(id).folder), false)
    const { code, stderr } = await lab('status')
    assert.deepEqual([code, /there is no lab/.test(stderr)], [1, true])
  })
})

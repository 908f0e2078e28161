// @test tier=slow needs=docker,ansible,example:adama

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ADAMA, exampleImages } from '../../../scripts/setup/example.ts'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { SUBNET } from '../../support/lab/names.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'
import { ROOT, readTour } from '../../support/readme.ts'

const EXAMPLE = join(ROOT, 'examples/adama')
/** RabbitMQ takes long to start, after its host has. */
const DONE_MS = 600_000

/** The hosts of the page are those of the lab here. */
const here = (text: string): string => text.replaceAll('10.0.0.', `${SUBNET}.`)
const PAGE = here(readFileSync(join(ROOT, 'examples/adama/README.md'), 'utf8'))
const [GIVE, ASK, LOOK] = readTour(PAGE)
const [START = '', STOP = ''] = PAGE.match(/^ansible-playbook .*$/gm) ?? []

describe('the app, queue and minion of Adama', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  let desk: ControlMachine
  let first = ''

  const play = async (line: string): Promise<void> => {
    const { code, stdout, stderr } = await desk.run(`cd deploy && ${line}`)
    assert.equal(code, 0, `${line}\n${stdout}\n${stderr}`)
  }
  /** What a command of the page says when it is typed on a host. */
  const typed = async (command = '', on = 'h1') => {
    const line = command.replace('curl -s', 'curl -sS --max-time 30 --fail-with-body')
    return JSON.parse(await lab.host(on).exec(['sh', '-c', line]))
  }
  const give = async (script: string): Promise<string> => {
    const command = GIVE?.command.replace(/'.*'/, `'${script}'`)
    return (await eventually(() => typed(command), { every: 300 })).job
  }
  const untilPrinted = (job: string, output: string): Promise<void> =>
    eventually(
      async () => {
        const found = await typed(ASK?.command.replace(/\w+$/, job))
        assert.deepEqual(found, { job, done: true, output })
      },
      { within: DONE_MS, every: 300 },
    )
  /** But for those helpers of a node that are there for a moment. */
  const containers = (): Promise<string[]> => {
    const list = ['ps', '-a', '--format', '{{.Names}}/{{.Label "io.serfnode.helper"}}']
    const lasting = (lines: string) =>
      lines
        .split('\n')
        .filter((line) => /\/(relay)?$/.test(line))
        .sort()
        .join(' ')
    return Promise.all(lab.hosts.map(async (host) => lasting(await host.docker(...list))))
  }

  before(async () => {
    const examples = [...(ADAMA.uses ?? []), ADAMA]
    lab = await openLab({ hosts: 3, images: [IMAGE, ...examples.flatMap(exampleImages)] })
    access = await openSsh(lab)
    desk = await openControlMachine(lab, access)
    await desk.run('mkdir examples')
    await docker('cp', EXAMPLE, `${desk.container}:/root/project/examples/adama`)
    const hosts = readFileSync(join(EXAMPLE, 'hosts.example'), 'utf8')
    await desk.write('examples/adama/hosts', here(hosts))
    await play(START)
  })
  after(async () => {
    await desk?.close()
    await lab?.close()
  })

  test('do a job, and its result is read back', async () => {
    first = await give('echo $((6 * 7))')
    await untilPrinted(first, JSON.parse(ASK?.output[0] ?? '').output)
  })

  test('find each other by the file of 2015 and by name', async () => {
    const { app, ...found } = await typed(LOOK?.command)
    const { app: _, ...shown } = JSON.parse(LOOK?.output[0] ?? '')
    assert.deepEqual(found, shown)
    const format = '{{slice .Id 0 12}} {{.Image}}'
    const itself = await lab.host('h2').docker('inspect', '-f', format, 'app_app_app')
    assert.equal(`${app.container} ${app.image}`, itself)
  })

  test('leave a job none of the rights of the minion, and no network', async () => {
    const job = await give('id -u; grep CapEff /proc/self/status; grep -c eth /proc/net/dev; >/x')
    await untilPrinted(
      job,
      '65534\nCapEff:\t0000000000000000\n0\nsh: 1: cannot create /x: Read-only file system\n',
    )
  })

  for (const { host, how, moves } of [
    { host: 'h1', how: 'kill', moves: true },
    { host: 'h2', how: 'stop', moves: false },
    { host: 'h3', how: 'kill', moves: false },
  ] as const) {
    const where = moves ? ', which comes back at another address' : ''
    test(`go on by themselves after the ${how} of ${host}${where}`, async () => {
      const before = await containers()
      // It is under way when the host dies. What it has printed is kept when its five seconds are over.
      const job = await give(`echo ${host}; sleep 10`)
      await eventually(() => lab.host('h3').exec(['pgrep', '-fx', 'sleep 10']))
      await lab[how](host)
      if (moves) await lab.readdress(host)
      await lab.boot(host)
      await untilPrinted(job, `${host}\n`)
      await untilPrinted(await give('echo new'), 'new\n')
      await untilPrinted(first, '42\n')
      await untilEqual(containers, before)
    })
  }

  test('are taken away by the playbook, on one host here to save time', async () => {
    await startSshd(lab.host('h3'), access)
    await play(`${STOP} --limit three`)
    await untilEqual(async () => (await containers())[2], '')
  })
})

// @test tier=proof needs=docker,ansible,example:adama

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ADAMA, exampleImages } from '../../../scripts/setup/example.ts'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { docker } from '../../support/docker.ts'
import { ROOT, readTour } from '../../support/docs.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { SUBNET } from '../../support/lab/names.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

const EXAMPLE = join(ROOT, 'examples/adama')
/** RabbitMQ takes long to start after its host has booted. */
const DONE_MS = 600_000

/** Maps the addresses in the README to those of the lab. */
const toLabAddresses = (text: string): string => text.replaceAll('10.0.0.', `${SUBNET}.`)
const README = toLabAddresses(readFileSync(join(ROOT, 'examples/adama/README.md'), 'utf8'))
const [SUBMIT, POLL, INSPECT] = readTour(README)
const [START = '', STOP = ''] = README.match(/^ansible-playbook .*$/gm) ?? []

describe('the app, queue and minion of Adama', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  let controlMachine: ControlMachine
  let first = ''

  const runPlaybook = async (line: string): Promise<void> => {
    const { code, stdout, stderr } = await controlMachine.run(`cd deploy && ${line}`)
    assert.equal(code, 0, `${line}\n${stdout}\n${stderr}`)
  }
  /** Runs a command of the README on a host and parses its output. */
  const runOnHost = async (command = '', hostName = 'h1') => {
    const line = command.replace('curl -s', 'curl -sS --max-time 30 --fail-with-body')
    return JSON.parse(await lab.host(hostName).exec(['sh', '-c', line]))
  }
  const submit = async (script: string): Promise<string> => {
    const command = SUBMIT?.command.replace(/'.*'/, `'${script}'`)
    return (await eventually(() => runOnHost(command), { every: 300 })).job
  }
  const untilPrinted = (job: string, output: string): Promise<void> =>
    eventually(
      async () => {
        const result = await runOnHost(POLL?.command.replace(/\w+$/, job))
        assert.deepEqual(result, { job, done: true, output })
      },
      { within: DONE_MS, every: 300 },
    )
  /** The containers of each host, without short-lived helpers. */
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
    controlMachine = await openControlMachine(lab, access)
    await controlMachine.run('mkdir examples')
    await docker('cp', EXAMPLE, `${controlMachine.container}:/root/project/examples/adama`)
    const hosts = readFileSync(join(EXAMPLE, 'hosts.example'), 'utf8')
    await controlMachine.write('examples/adama/hosts', toLabAddresses(hosts))
    await runPlaybook(START)
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
  })

  test('run a job and return its result', async () => {
    first = await submit('echo $((6 * 7))')
    await untilPrinted(first, JSON.parse(POLL?.output[0] ?? '').output)
  })

  test('find each other through the JSON file of 2015 and by name', async () => {
    const { app, ...result } = await runOnHost(INSPECT?.command)
    const { app: _, ...documented } = JSON.parse(INSPECT?.output[0] ?? '')
    assert.deepEqual(result, documented)
    const format = '{{slice .Id 0 12}} {{.Image}}'
    const itself = await lab.host('h2').docker('inspect', '-f', format, 'app_app_app')
    assert.equal(`${app.container} ${app.image}`, itself)
  })

  test("run a job without the minion's privileges and without a network", async () => {
    const job = await submit('id -u; grep CapEff /proc/self/status; grep -c eth /proc/net/dev; >/x')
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
    const suffix = moves ? ', which comes back at another address' : ''
    test(`recover by themselves after the ${how} of ${host}${suffix}`, async () => {
      const before = await containers()
      // The job is running when the host dies. Its output is kept when it hits its five-second limit.
      const job = await submit(`echo ${host}; sleep 10`)
      await eventually(() => lab.host('h3').exec(['pgrep', '-fx', 'sleep 10']))
      await lab[how](host)
      if (moves) await lab.readdress(host)
      await lab.boot(host)
      await untilPrinted(job, `${host}\n`)
      await untilPrinted(await submit('echo new'), 'new\n')
      await untilPrinted(first, '42\n')
      await untilEqual(containers, before)
    })
  }

  test('are removed by the playbook, here on one host to save time', async () => {
    await startSshd(lab.host('h3'), access)
    await runPlaybook(`${STOP} --limit three`)
    await untilEqual(async () => (await containers())[2], '')
  })
})

// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, afterEach, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

/** Prints each line that it receives, and then answers. */
const RECORDER = `use IO::Socket; $| = 1;
my $server = IO::Socket::INET->new(LocalPort => 7, Listen => 16);
while (my $client = $server->accept) { print scalar <$client>; print $client "ok\\n" }`

const log = {
  ...idle,
  command: ['perl', '-e', RECORDER.replaceAll('$', '$$$$')],
  expose: ['7'],
  deploy: { placement: { constraints: ['node.hostname == h1'] } },
}

/** A hook that sends `text` to the service `log`, and then runs `rest`. */
const report = (text: string, rest = 'true') => {
  const script = `exec 3<>/dev/tcp/log/7 && echo "${text}" >&3 && read <&3 && ${rest}`
  return { command: ['bash', '-c', script.replaceAll('$', '$$$$')] }
}

const web = (version: string, replicas = 1) => ({
  ...idle,
  depends_on: { log: { condition: 'service_started' } },
  environment: { VERSION: version },
  deploy: { replicas },
  pre_start: [report('shared $VERSION'), { ...report('each $VERSION'), per_replica: true }],
  post_start: [report('started $VERSION')],
  // The pause lets the routers learn that it is going, which must not cut it off.
  pre_stop: [{ command: 'sleep 2' }, report(`stopping ${version}`)],
})

describe('the lifecycle hooks of services', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let seen = 0
  const unread = async (): Promise<string[]> =>
    (await h1.docker('logs', 'shop-log-1')).split('\n').filter(Boolean).slice(seen)
  /** Waits until the hooks have sent exactly these lines since the last call. */
  const expectReports = async (expected: string[], { isOrdered = true } = {}): Promise<void> => {
    await untilEqual(async () => (isOrdered ? unread() : (await unread()).sort()), expected)
    seen += expected.length
  }
  const compose = (...argv: string[]) => run(h1, 'compose', '-f', SHOP_FILE, ...argv)
  const tryUp = async (services: object) => {
    await h1.write(SHOP_FILE, JSON.stringify({ services: { log, ...services } }))
    return commandOn(h1, ['up', '-f', SHOP_FILE, '--remove-orphans'])
  }
  const deploy = async (services: object): Promise<void> => {
    const { code, stderr } = await tryUp(services)
    assert.equal(code, 0, stderr)
  }
  const initContainers = (host: LabHost): Promise<string> =>
    host.docker('ps', '-aq', '-f', 'name=pre-start')
  const killAgent = () => h1.docker('exec', 'serfnode-host', 's6-svc', '-k', '/run/service/agent')

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, { services: { log } })
  })
  afterEach(async () => {
    seen += (await unread()).length
  })
  after(() => lab?.close())

  test('run with their own settings, and pre_start shares volumes and secrets', async () => {
    const facts = '$(id -u) $PWD $A $B $(grep -c "CapBnd:.*ffffff" /proc/self/status)'
    const settings = {
      user: '7',
      working_dir: '/tmp',
      environment: { B: 'hook' },
    }
    const app = {
      ...idle,
      environment: { A: 'service', B: 'service' },
      volumes: ['/data'],
      configs: ['motd'],
      pre_start: [
        { ...report(`init ${facts} $(cat /motd)`), ...settings, privileged: true },
        { image: 'other', command: 'cp /marker /data/' },
      ],
      post_start: [report('plain $(id -u) $(cat /data/marker)'), { ...report(facts), ...settings }],
    }
    await h1.exec([
      'sh',
      '-c',
      `printf 'FROM ${BASE}\\nRUN echo other >/marker' | docker build -t other -`,
    ])
    await up(h1, { services: { log, app }, configs: { motd: { content: 'hello' } } })
    const expected = ['init 7 /tmp service hook 1 hello', 'plain 0 other', '7 /tmp service hook 0']
    assert.deepEqual(await unread(), expected)
    assert.equal(await initContainers(h1), '')
  })

  for (const kind of ['pre_start', 'post_start']) {
    test(`a ${kind} that fails makes up fail with its output`, async () => {
      const hook = { command: ['sh', '-c', 'echo no such table >&2; exit 3'] }
      const { code, stderr } = await tryUp({ [kind]: { ...idle, [kind]: [hook] } })
      assert.equal(code, 1)
      assert.match(stderr, new RegExp(`${kind}\\[0\\] exited with code 3\\s+no such table`))
      const running = await h1.docker('ps', '-q', '-f', `name=shop-${kind}-1$`)
      assert.equal(running !== '', kind === 'post_start')
    })
  }

  test('a hook that fails rolls an update back', async () => {
    const app = { ...idle, pre_stop: [{ command: ['sh', '-c', 'echo still busy; exit 4'] }] }
    await deploy({ app })
    const { stderr } = await tryUp({ app: { ...app, pre_start: [{ command: 'false' }] } })
    assert.match(
      stderr,
      /app was not updated and runs as before: pre_start\[0\] exited with code 1/,
    )
  })

  test('a pre_stop that fails keeps stop from stopping, but not down', async () => {
    const { stderr } = await commandOn(h1, ['compose', '-p', 'shop', 'stop', 'app'])
    assert.match(stderr, /pre_stop\[0\] exited with code 4, so it keeps running.*\s+still busy/)
    assert.notEqual(await h1.docker('ps', '-q', '-f', 'name=shop-app'), '')
    await compose('down', 'app')
    assert.equal(await h1.docker('ps', '-aq', '-f', 'name=shop-app'), '')
  })

  test('an agent that is killed neither repeats nor loses a hook', async () => {
    const gate = (name: string) => report(name, `until test -e /gate/${name}; do sleep 0.1; done`)
    const slow = {
      ...idle,
      volumes: ['/srv/gate:/gate'],
      pre_start: [gate('init')],
      post_start: [gate('first'), report('second')],
    }
    const interruptedUp = tryUp({ slow })
    for (const name of ['init', 'first']) {
      await expectReports([name])
      await killAgent()
      await interruptedUp
      const waiting = name === 'init' ? /"pre_start"/ : /"post_start"/
      const status = await untilMatch(() => run(h1, 'ps', '--services', '--json'), waiting)
      const { replicas } = JSON.parse(status) as { replicas: { service: string; ready: boolean }[] }
      assert.equal(replicas.find(({ service }) => service === 'slow')?.ready, false)
      await h1.write(`/srv/gate/${name}`, '')
    }
    await untilSettled(h1, 1)
    await expectReports(['second'])
  })

  test('a pre_start that hangs is removed with its service', async () => {
    const hook = report('hanging', 'trap exit TERM && while sleep 0.1; do :; done')
    const hangingUp = tryUp({ stuck: { ...idle, pre_start: [hook] } })
    await expectReports(['hanging'])
    await deploy({})
    await hangingUp
    assert.equal(await initContainers(h1), '')
  })

  test('a crash and restart run post_start again, and start also pre_start', async () => {
    await deploy({ web: web('1') })
    await expectReports(['shared 1', 'each 1', 'started 1'])
    await h1.docker('kill', 'shop-web-1')
    await expectReports(['started 1'])
    await compose('restart', 'web')
    await expectReports(['stopping 1', 'started 1'])
    await compose('stop', 'web')
    await expectReports(['stopping 1'])
    await compose('start', 'web')
    await expectReports(['shared 1', 'each 1', 'started 1'])
  })

  test('an update on two hosts runs the shared pre_start once, and the old pre_stop', async () => {
    await joinHosts(h1, [h2])
    await deploy({ web: web('2', 2) })
    assert.equal((await unread())[0], 'shared 2')
    const expected = ['each 2', 'each 2', 'shared 2', 'started 2', 'started 2', 'stopping 1']
    await expectReports(expected, { isOrdered: false })
    const onH2 = await h2.docker('ps', '-q', '-f', 'name=shop-web')
    assert.notEqual(onH2, '', await run(h1, 'explain', 'web'))
  })

  test('stop and start on two hosts run the shared pre_start once', async () => {
    await compose('stop', 'web')
    await expectReports(['stopping 2', 'stopping 2'])
    await compose('start', 'web')
    assert.equal((await unread())[0], 'shared 2')
    const expected = ['each 2', 'each 2', 'shared 2', 'started 2', 'started 2']
    await expectReports(expected, { isOrdered: false })
  })

  test('a replica that moves runs its own hooks, and so do scale and down', async () => {
    await run(h1, 'host', 'drain', 'h2')
    await expectReports(['each 2', 'started 2', 'stopping 2'])
    await compose('scale', 'web=1')
    await expectReports(['stopping 2'])
    await compose('down', 'web')
    await expectReports(['stopping 2'])
  })
})

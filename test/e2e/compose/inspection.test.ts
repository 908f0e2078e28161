// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'

const COMPOSE = ['compose', '-f', SHOP_FILE]

const onH2 = (script: string) => ({
  image: BASE,
  command: ['sh', '-c', script],
  stop_signal: 'SIGKILL',
  deploy: { placement: { constraints: ['node.hostname == h2'] } },
})

const web = { ...serving('shop'), ports: ['8080:80'] }
const FILE = {
  services: {
    web: { ...web, deploy: { replicas: 2 } },
    far: {
      ...onH2('echo one; echo two; echo three; exec sleep 1d'),
      healthcheck: { test: 'true', interval: '2s' },
      // Docker publishes its port then, on that host only.
      network_mode: 'bridge',
      expose: ['53/udp'],
      ports: ['5353:53/udp'],
      volumes: ['data:/data'],
    },
    task: {
      ...onH2('echo waiting; until [ -e /go ]; do sleep 0.2; done; echo bye; exit 3'),
      restart: 'no',
    },
  },
  volumes: { data: {} },
}

const MAKE_TREE = `mkdir -p tree/sub tree/empty && echo a > tree/a && echo b > tree/sub/b && chmod 750 tree/a &&
  ln -s sub/b tree/link && ln -s sub tree/folder-link`
const MAKE_TARGETS = 'mkdir -p folder && echo old > file'
const LIST_TREE = `find . -mindepth 1 -printf '%p %y %m %l\\n' | sort; grep -r . . | sort`

/** The flags, source and destination of copies, which each get a destination of their own. */
const COPIES = [
  ['', 'tree/a', 'new'],
  ['', 'tree/a', 'file'],
  ['', 'tree/a', 'missing/'],
  ['', 'tree', 'new'],
  ['', 'tree', 'folder'],
  ['', 'tree/.', 'folder'],
  ['', 'tree', 'file'],
  ['', 'tree/link', 'folder'],
  ['-L', 'tree/folder-link', 'folder'],
] as const

describe('serfnode compose on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const compose = (...args: string[]): Promise<string> => run(h1, ...COMPOSE, ...args)
  const tryCompose = (...args: string[]) => commandOn(h1, [...COMPOSE, ...args])
  /** A script on h1, in which `compose` is the command under test. */
  const shell = (script: string): Promise<string> => {
    const alias = `compose() { node ${join(DIST, 'cli.cjs')} ${COMPOSE.join(' ')} "$@"; }`
    return h1.exec(['sh', '-c', `${alias}\n${script}`])
  }
  const inFar = (script: string): Promise<string> =>
    h2.docker('exec', 'shop-far-1', 'sh', '-c', script)

  const follow = async (...args: string[]) => {
    const child = await spawnCommand(h1, [...COMPOSE, 'logs', '-f', ...args], {})
    let output = ''
    const append = (text: Buffer): void => {
      output += text
    }
    child.stdout.on('data', append)
    child.stderr.on('data', append)
    return { output: () => output, closed: once(child, 'close') }
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, { services: { web } })
    await joinHosts(h1, [h2])
    await up(h1, FILE)
    await untilSettled(h1, 2)
  })
  after(() => lab?.close())

  test('ps lists the containers of all hosts, with health and the published ports', async () => {
    const lines = (await compose('ps', '--format', 'json')).split('\n')
    const records = lines.map((line) => JSON.parse(line))
    assert.deepEqual(
      records.map(({ Name, Host, State }) => [Name, Host, State]),
      [
        ['shop-far-1', 'h2', 'running'],
        ['shop-task-1', 'h2', 'running'],
        ['shop-web-1', 'h1', 'running'],
        ['shop-web-2', 'h2', 'running'],
      ],
    )
    assert.deepEqual([records[0].Health, records[1].Health], ['healthy', ''])
    assert.match(records[3].Ports, /0\.0\.0\.0:8080->80\/tcp/)
    assert.equal(
      await compose('ps', '-q', 'far'),
      await h2.docker('inspect', '-f', '{{.Id}}', 'shop-far-1'),
    )
    assert.match(await compose('ps', 'far'), /^NAME +IMAGE .* PORTS +HOST\nshop-far-1 .* h2$/)
  })

  test('ls, top and volumes need no file, and see the other host', async () => {
    assert.deepEqual(JSON.parse(await run(h1, 'compose', 'ls', '--format', 'json')), [
      { Name: 'shop', Status: 'running(4)', ConfigFiles: 'N/A' },
    ])
    const byName = (...args: string[]) => run(h1, 'compose', '-p', 'shop', ...args)
    assert.match(await byName('top', 'far'), /^SERVICE +# +HOST .* CMD\nfar +1 +h2 .* sleep 1d$/m)
    assert.equal(await byName('volumes', '--format', '{{.Name}} {{.Host}}'), 'shop_data h2')
  })

  test('port prints an address that works, and says if it is on another host', async () => {
    const curl = `curl -sS --noproxy '*' -m 30 $(compose port --index 2 web 80)`
    assert.match(await shell(curl), /^shop /)
    const { stdout, stderr } = await tryCompose('port', '--protocol', 'udp', 'far', '53')
    assert.equal(stdout, '0.0.0.0:5353\n')
    assert.match(stderr, /only on the host h2/)
  })

  test('exec passes stdin, the settings and the exit code', async () => {
    const command = `sh -c 'echo $(cat) $PWD $A $B $(id -u); exit 7'`
    const script = `echo in | B=b compose exec -T -w /tmp -e A=a -e B -u 12 far ${command}; echo $?`
    assert.equal(await shell(script), 'in /tmp a b 12\n7')
    assert.equal(
      await compose('exec', '--index', '2', 'web', 'hostname'),
      await h2.docker('exec', 'shop-web-2', 'hostname'),
    )
    const capabilities = ['grep', 'CapEff', '/proc/self/status']
    // On a machine that itself lacks capabilities, both fail in the same way.
    const ours = await tryCompose('exec', '--privileged', 'far', ...capabilities)
    const dockers = await h2.tryExec([
      'docker',
      'exec',
      '--privileged',
      'shop-far-1',
      ...capabilities,
    ])
    assert.deepEqual([ours.code, ours.stdout], [dockers.code, dockers.stdout])
    await compose('exec', '-d', 'far', 'sh', '-c', 'touch /detached; sleep 1d')
    await untilEqual(() => inFar('ls /detached'), '/detached')
  })

  test('exec on a terminal gives the command one of the same size', async () => {
    using terminal = await commandOnTerminal(h1, [...COMPOSE, 'exec', '-it', 'far', 'sh'])
    await untilMatch(terminal.output, /# /)
    terminal.type('until stty size | grep "24 100"; do sleep 0.1; done; exit 5\r')
    assert.equal(await terminal.ended, 5)
  })

  test('logs selects by service, index, count and time', async () => {
    assert.equal(await compose('logs', '-n', '2', 'far'), 'far-1  | two\nfar-1  | three')
    assert.equal(await compose('logs', '--index', '2', '--no-log-prefix', 'web'), 'serving shop')
    const [, second = ''] = (await compose('logs', '-t', '--no-log-prefix', 'far')).split('\n')
    assert.match(second, /^\d{4}-\S+Z two$/)
    assert.equal(await compose('logs', '--until', '1h'), '')
    assert.equal(await compose('logs', '--since', '2999-01-01'), '')
    assert.equal(await run(h1, 'logs', '--since', '1h', '-n', '1', 'far'), 'shop/far-1 | three')
  })

  test('logs -f picks up a container that starts later, and no old line', async () => {
    const { output } = await follow('-n', '0', 'far', 'web')
    const sayPing = async (): Promise<string> => inFar('echo ping > /proc/1/fd/1').then(output)
    await untilMatch(sayPing, /far-1 +\| ping/)
    await run(h1, 'scale', 'shop/web=3')
    await untilMatch(output, /web-3 +\| serving shop/)
    assert.doesNotMatch(output(), /three|web-[12]/)
  })

  test('logs -f ends with the last container, which ps -a then lists with its exit code', async () => {
    const { output, closed } = await follow('task')
    await untilMatch(output, /waiting/)
    await h2.docker('exec', 'shop-task-1', 'touch', '/go')
    assert.deepEqual(await closed, [0, null])
    assert.equal(output(), 'task-1  | waiting\ntask-1  | bye\ntask-1 exited with code 3\n')
    assert.equal(await compose('ps', '--services'), 'far\nweb')
    const exited = () => compose('ps', '--status', 'exited', '--format', '{{.Name}} {{.ExitCode}}')
    assert.equal(await exited(), 'shop-task-1 3')
    await h2.docker('rm', 'shop-task-1')
    assert.equal(await exited(), 'shop-task-1 3')
  })

  for (const direction of ['from', 'to'] as const) {
    test(`cp ${direction} a container on another host does what docker cp does there`, async () => {
      const setUp = (tool: string) => `mkdir -p /srv/${tool} && cd /srv/${tool} && rm -rf * &&
        for n in ${[...COPIES.keys()].join(' ')}; do (mkdir $n && cd $n && ${MAKE_TARGETS}); done`
      const source = `mkdir -p /srv/source && cd /srv/source && ${MAKE_TREE}`
      const outcome = async (tool: 'docker' | 'compose'): Promise<string[]> => {
        const onHost = (script: string) =>
          tool === 'compose' ? shell(script) : h2.exec(['sh', '-c', script])
        const name = tool === 'compose' ? 'far:' : 'shop-far-1:'
        const [from, to] = direction === 'from' ? [name, ''] : ['', name]
        const [atSource, atTarget] = direction === 'from' ? [inFar, onHost] : [onHost, inFar]
        await atSource(`rm -rf /srv/source; ${source}`)
        await atTarget(setUp(tool))
        const copies = COPIES.map(
          ([flags, path, target], n) =>
            `${tool} cp ${flags} ${from}/srv/source/${path} ${to}/srv/${tool}/${n}/${target}; echo ${n}: $?`,
        )
        return [await onHost(copies.join('\n')), await atTarget(`cd /srv/${tool}; ${LIST_TREE}`)]
      }
      assert.deepEqual(await outcome('compose'), await outcome('docker'))
    })
  }

  test('cp streams an archive out of one container and into all replicas of a service', async () => {
    await inFar('head -c 3000000 /dev/urandom > /tmp/blob')
    await shell('compose cp far:/tmp/blob - | compose cp - web:/tmp')
    const sum = await inFar('md5sum /tmp/blob')
    assert.equal(await h1.docker('exec', 'shop-web-1', 'md5sum', '/tmp/blob'), sum)
    assert.equal(await h2.docker('exec', 'shop-web-2', 'md5sum', '/tmp/blob'), sum)
  })

  test('ps and logs -f name a host that is off, and logs -f resumes when it is back', async () => {
    const follower = await follow('far')
    await untilMatch(follower.output, /three/)
    await lab.kill('h2')
    const { code, stdout, stderr } = await tryCompose(
      'ps',
      'far',
      '--format',
      '{{.State}} {{.Host}}',
    )
    assert.deepEqual([code, stdout], [0, 'unknown h2\n'])
    assert.match(stderr, /the host h2 is .*left out/)
    await untilMatch(follower.output, /the logs of h2 pause/)
    await lab.boot('h2')
    await untilMatch(follower.output, /three.*pause.*three/s)
    assert.equal(follower.output().match(/\| one/g)?.length, 2)
  })
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ChildSettings } from '../../../src/spec/types.ts'
import { load, loadProblems } from '../load.ts'

const loadChild = async (DOCKER_RUN: string, text = ''): Promise<ChildSettings> => {
  const { settings } = await load(text, { env: { DOCKER_RUN, FROM_NODE: 'yes' }, files: FILES })
  return settings.children.at(-1)!
}
const FILES = { '/run/env': 'A=of the file\nB=2\n' }

describe('DOCKER_RUN', () => {
  test('accepts every supported option of docker run, in each spelling', async () => {
    const child = await loadChild(
      [
        '-d --user=1000:1000 -w /srv --entrypoint /bin/sh --privileged --read-only=true --init',
        '--env-file /run/env -e A=b --env C="d e" -eE=f=g -e FROM_NODE',
        '-v data:/data --volume=/etc/x:/x:ro --mount type=bind,src=/y,dst=/y,readonly',
        '--mount source=zz,target=/z --tmpfs /run:size=1m',
        '-p8080:80 -p 127.0.0.1:53:53/udp --publish=443 --expose 5672 -l a=b --label c',
        '--cap-add net_admin --cap-add=SYS_PTRACE --cap-drop ALL -m 64m --cpus=.5',
        '--stop-signal INT --stop-timeout 3 --pull always --restart on-failure:2',
        '--health-cmd "curl -f localhost" --health-interval 5s --ulimit nofile=10:20 --ulimit core=0',
        '--device /dev/fuse:rwm --gpus all --group-add audio --shm-size 64m --sysctl kernel.msgmax=1',
        '--security-opt no-new-privileges --log-opt max-size=1m --log-opt max-file=2',
        '--add-host a:10.0.0.1 --dns 9.9.9.9',
        `nginx:1.27 -c 'echo "hi  there"' --name -d`,
      ].join(' '),
    )
    assert.deepEqual(child, {
      name: 'app_docker_run',
      image: 'nginx:1.27',
      pull: 'always',
      command: ['-c', 'echo "hi  there"', '--name', '-d'],
      entrypoint: ['/bin/sh'],
      environment: { A: 'b', B: '2', C: 'd e', E: 'f=g', FROM_NODE: 'yes' },
      volumes: [
        { type: 'volume', source: 'data', target: '/data', read_only: false },
        { type: 'bind', source: '/etc/x', target: '/x', read_only: true },
        { type: 'bind', source: '/y', target: '/y', read_only: true },
        { type: 'volume', source: 'zz', target: '/z', read_only: false },
      ],
      volumes_from: [],
      ports: [
        { container: 80, protocol: 'tcp', host: 8080 },
        { container: 53, protocol: 'udp', host: 53, address: '127.0.0.1' },
        { container: 443, protocol: 'tcp' },
      ],
      expose: [{ container: 5672, protocol: 'tcp' }],
      links: [],
      depends_on: [],
      files: [],
      templates: [],
      restart: { policy: 'on-failure', times: 2 },
      restart_unhealthy: { after: 60_000, times: 3 },
      healthcheck: { test: ['CMD-SHELL', 'curl -f localhost'], interval: 5000 },
      ulimits: { nofile: { soft: 10, hard: 20 }, core: { soft: 0, hard: 0 } },
      devices: [{ source: '/dev/fuse', target: '/dev/fuse', permissions: 'rwm' }],
      gpus: [{ count: -1 }],
      group_add: ['audio'],
      shm_size: 64 * 1024 * 1024,
      sysctls: { 'kernel.msgmax': '1' },
      security_opt: ['no-new-privileges'],
      logging: { options: { 'max-size': '1m', 'max-file': '2' } },
      extra_hosts: [{ name: 'a', ip: '10.0.0.1' }],
      dns: ['9.9.9.9'],
      needs: [],
      wants: [],
      working_dir: '/srv',
      user: '1000:1000',
      privileged: true,
      read_only: true,
      init: true,
      cap_add: ['NET_ADMIN', 'SYS_PTRACE'],
      cap_drop: ['ALL'],
      tmpfs: { '/run': 'size=1m' },
      labels: { a: 'b', c: '' },
      mem_limit: 64 * 1024 * 1024,
      cpus: 0.5,
      stop_signal: 'SIGINT',
      stop_grace_period: 3000,
    })
  })

  test('accepts combined short flags and -- before the image, and the last of a repeated option wins', async () => {
    const child = await loadChild(
      '-idp80:80 --entrypoint a --entrypoint "" --init=false -- busybox',
    )
    assert.equal(child.ports[0]?.host, 80)
    assert.deepEqual(child.entrypoint, [])
    assert.equal(child.init, false)
    assert.equal(child.image, 'busybox')
    assert.equal(child.command, undefined)
  })

  test('may be pasted from a script, with line continuations', async () => {
    const child = await loadChild(
      '-e A="b c" \\\n  -p 80:80 \\ \n  busybox \\\r\n  sleep 1000 \\\n',
    )
    assert.deepEqual(child.environment, { A: 'b c' })
    assert.deepEqual([child.image, child.command], ['busybox', ['sleep', '1000']])
  })

  test('becomes the last child and gets the node-wide options', async () => {
    const text = 'serfnode: {environment: {A: node}}\nchildren: [{db: {image: a}}]'
    const env = {
      DOCKER_RUN: '--link db:store --volumes-from db -e A=b c',
      DOCKER_NAME: 'app',
      APP_PORTS: '[80]',
      APP_VOLUMES: '["all:/all"]',
    }
    const { settings, warnings } = await load(text, { env })
    const [db, app] = settings.children
    assert.deepEqual([db?.name, app?.name], ['db', 'app'])
    assert.deepEqual(app?.links, [{ child: 'db', alias: 'store' }])
    assert.deepEqual(app?.volumes_from, ['db'])
    assert.deepEqual(app?.environment, { A: 'node' })
    assert.deepEqual(app?.ports, [{ container: 80, protocol: 'tcp' }])
    assert.deepEqual(app?.volumes[0]?.target, '/all')
    assert.deepEqual(warnings, [])
  })

  test('warns that variables are not interpolated, except in a shell command', async () => {
    const run = `-e A=b -e B=\${HIDDEN} busybox`
    const { warnings } = await load('', { env: { DOCKER_RUN: run } })
    assert.deepEqual(warnings, [
      'environment: DOCKER_RUN, character 11: variables are not interpolated here: write the value itself',
    ])
    const shell = await load('', { env: { DOCKER_RUN: `busybox sh -c 'echo \${HOME}'` } })
    assert.deepEqual(shell.warnings, [])
  })

  test('warns about ignored options, and about DOCKER_NAME without DOCKER_RUN', async () => {
    const { warnings } = await load('', { env: { DOCKER_RUN: '-it --detach busybox' } })
    assert.deepEqual(warnings, [
      'environment: DOCKER_RUN, character 1: -i: ignored: a child has no standard input',
      'environment: DOCKER_RUN, character 1: -t: ignored: a child has no terminal',
    ])
    const alone = await load('', { env: { DOCKER_NAME: 'app' } })
    assert.deepEqual(alone.warnings, ['environment: DOCKER_NAME has no effect without DOCKER_RUN'])
  })
})

const NETWORK = "a child shares its node's network: pass the option to the docker run of the node"
const EXPECTED = 'docker run options, an image and its command'

const invalid: Record<string, string> = {
  '-e A=b --net host x': `, character 8: option --net does not apply to a child; ${NETWORK}`,
  '--network=bridge x': `, character 1: option --network does not apply to a child; ${NETWORK}`,
  '-h me x': `, character 1: option -h does not apply to a child; ${NETWORK}`,
  '--name=x y': ', character 1: option --name does not apply to a child; set DOCKER_NAME instead',
  '--rm x':
    ', character 1: option --rm does not apply to a child; a child is removed with its node: pass --rm to the docker run of the node',
  '--restart sometimes x':
    ', character 1: --restart: found "sometimes", expected always, unless-stopped, on-failure, on-failure:3 or no',
  '-dP x':
    ', character 1: option -P does not apply to a child; pass -P to the docker run of the node',
  '--ulimit nofile x':
    ', character 1: --ulimit: found "nofile", expected a limit such as nofile=1024:65535',
  '--privilged x':
    ', character 1: option "--privilged" is not supported for a child; did you mean "--privileged"?',
  '--link other:db x':
    ', character 1: --link: no child "other" here; for a role of another node use "needs"',
  '-d -p a:80 x':
    ', character 4: -p: found "a:80", expected a port such as "8080:80", "80" or "127.0.0.1:8080:80/udp"',
  '-v xx:/y:x b':
    ', character 1: -v: found "xx:/y:x", expected ro, rw, z or Z at the end; "x" is not supported',
  '--init=maybe x': ', character 1: --init: found "maybe", expected true or false',
  '--mount type=tmpfs,dst=/x y': ', character 1: --mount: for a tmpfs mount use --tmpfs',
  '--mount type=bind,src=/x,dst=/y,size=1 y': ', character 1: --mount: unknown key "size"',
  '-d -e': ', character 4: -e: the option needs a value',
  '-d': `: no image, expected ${EXPECTED}`,
  'docker run busybox': `: leave out "docker run", expected ${EXPECTED}`,
  '-e A="b c': ', character 6: close the quote "',
  'busybox a && b': ', character 11: no shell runs it; use ["sh", "-c", "..."] for &&',
  'Busybox x':
    ', character 1: image: found "Busybox", expected an image name such as nginx:1.27; image names must be lower case',
  '-e PASSWORD=correct Horse x':
    ', character 21: image: found 5 masked characters, expected an image name; quote a value that has spaces',
  '-p 7946 x':
    ', character 1: -p: found 7946, but Serf listens on that port, and children share its network',
}

describe('an invalid DOCKER_RUN', () => {
  test('is rejected however long it is', async () => {
    const lines = await loadProblems('', { env: { DOCKER_RUN: `-${'i'.repeat(100_000)}x` } })
    assert.match(lines.join(), /option "-x" is not supported for a child/)
  })

  for (const [DOCKER_RUN, line] of Object.entries(invalid)) {
    test(`${DOCKER_RUN} is rejected with the position of the mistake`, async () => {
      assert.deepEqual(await loadProblems('', { env: { DOCKER_RUN } }), [
        `environment: DOCKER_RUN${line}`,
      ])
    })
  }

  test('is rejected if serfnode.yml has a child of the same name', async () => {
    const env = { DOCKER_RUN: 'busybox', DOCKER_NAME: 'app' }
    assert.deepEqual(await loadProblems('children: {app: {image: a}}', { env }), [
      'environment: DOCKER_RUN: child "app" is in serfnode.yml too; choose another DOCKER_NAME',
    ])
  })

  test('never has a variable value shown in a message', async () => {
    for (const DOCKER_RUN of [
      '-e A=x B=hidden c',
      "-e 'A=hidden",
      '-eA=hidden --nonsense=hidden b',
      '-xhidden b',
      '-e =hidden b',
      '-l io.serfnode.a=hidden b',
    ]) {
      const lines = await loadProblems('', { env: { DOCKER_RUN } })
      assert.match(lines.join(), /^environment: DOCKER_RUN/)
      assert.doesNotMatch(lines.join(), /hidden/)
    }
  })

  test('cannot pass the cluster token to the child', async () => {
    const env = { DOCKER_RUN: '-e TOKEN b', TOKEN: 'SN1-0a1b2c3d-Zm9vYmFyYmF6cXV4' }
    assert.deepEqual(await loadProblems('', { env }), [
      'environment: DOCKER_RUN, character 1: -e: TOKEN contains the cluster token, which must not be passed to a child',
    ])
  })
})

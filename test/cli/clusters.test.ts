import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { findProjectOptions, findScope } from '../../src/cli/clusters/command-scopes.ts'
import { ALIASES, COMMANDS } from '../../src/cli/registry.ts'
import { clusterPath, selectionPath } from '../../src/connect/clusters/config-files.ts'
import { saveJson } from '../../src/lib/files.ts'
import { adoptCluster } from '../../src/operations/clusters/add-cluster.ts'
import { hasOwnEngine, offerSelection } from '../../src/operations/clusters/offer-selection.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { createLaptop, ID, type Laptop, namedHost } from '../connect/clusters/laptop.ts'

const fileFor = (cluster: string) =>
  `name: app\nservices: { web: { image: app } }\nx-serfnode:\n  cluster: ${cluster}\n`

const goesToShop = async ({ command }: Laptop, line = 'host label h1 a=b') =>
  (await command(line)).stderr.startsWith('cluster shop, through h1\n')

const createDockerContext = ({ cwd }: Laptop, Name: string) =>
  saveJson(
    join(
      cwd,
      '.docker/contexts/meta',
      createHash('sha256').update(Name).digest('hex'),
      'meta.json',
    ),
    { Name, Endpoints: { docker: { Host: 'unix:///nowhere' } } },
  )

describe('the selection of a cluster', () => {
  test('applies from context use until default or rm', async (t) => {
    const laptop = await createLaptop(t)
    for (const end of ['context use default', 'context rm shop']) {
      await laptop.command('context use shop')
      assert.ok(await goesToShop(laptop))
      assert.match((await laptop.command('context ls')).stdout, /shop \* .*cluster of h1, h2, h3/)
      await laptop.command(end)
      assert.ok(!(await goesToShop(laptop)))
    }
    for (const line of ['context use shop', 'context rm ../selected'])
      assert.match((await laptop.command(line)).stderr, /remembers no cluster/)
  })

  test('yields to flags and variables, and is not for docker compose', async (t) => {
    const laptop = await createLaptop(t)
    await laptop.command('context use shop')
    assert.ok(await goesToShop(laptop, 'compose stop -p a'))
    for (const line of [
      '-H unix:///x rebalance',
      'rebalance -c default',
      'compose compose stop -p a',
    ])
      assert.ok(!(await goesToShop(laptop, line)), line)
    for (const [name, value] of Object.entries({
      DOCKER_HOST: 'unix:///x',
      DOCKER_CONTEXT: 'default',
    })) {
      laptop.env[name] = value
      assert.ok(!(await goesToShop(laptop)), name)
      assert.ok(await goesToShop(laptop, 'compose stop -p a -c shop'))
      delete laptop.env[name]
    }
  })

  test("has to be made again when Docker's context changes", async (t) => {
    const laptop = await createLaptop(t)
    await laptop.command('context use shop')
    const config = join(laptop.cwd, '.docker/config.json')
    await saveJson(config, { currentContext: 'desktop-linux' })
    await createDockerContext(laptop, 'desktop-linux')
    await laptop.command('--version')
    const { code, stderr } = await laptop.command('down -v -p app')
    assert.equal(code, 2)
    assert.match(stderr, /changed to desktop-linux.*context use shop/s)
    await laptop.command('context use shop')
    assert.ok(await goesToShop(laptop))
  })

  test('does not attract the advice of a command that went elsewhere', async (t) => {
    const { command, env } = await createLaptop(t)
    assert.match((await command('-c shop rollback none')).stderr, /: serfnode -c shop up$/m)
    await command('context use shop')
    env['DOCKER_HOST'] = 'unix:///x'
    assert.match((await command('rebalance')).stderr, /: serfnode -H unix:\/+x up$/m)
  })

  test('is automatic only for the first cluster of a machine without an engine, even a stopped one', async (t) => {
    const { context, cwd, env } = await createLaptop(t)
    const [missing, dangling] = [join(cwd, 'missing'), join(cwd, 'docker.sock')]
    await symlink(missing, dangling)
    await writeFile(join(cwd, 'dockerd'), '')
    assert.ok(await hasOwnEngine({ ...env, PATH: cwd }, missing))
    const offer = (name: string, socket: string) =>
      offerSelection(name, context, () => hasOwnEngine(env, socket))
    assert.equal(await offer('shop', dangling), 'serfnode -c shop')
    assert.equal(await offer('shop', missing), 'serfnode')
    assert.equal(await offer('blog', missing), 'serfnode -c blog')
  })

  test('with a damaged file, stops only the commands that need it', async (t) => {
    const { command, env } = await createLaptop(t, fileFor('shop'))
    await command('context use shop')
    for (const path of [clusterPath('shop', env), selectionPath(env)]) {
      await writeFile(path, '{')
      assert.ok((await command('rebalance')).stderr.includes(`read ${path}`))
      for (const line of ['config', 'context ls']) assert.equal((await command(line)).code, 0)
    }
  })
})

describe('context add', () => {
  const add = ({ h2, context }: Laptop, options: object = {}) =>
    adoptCluster(h2.docker, { ip: 'alias', user: 'ann', ...options }, context)

  test("keeps a colleague's address, user and key on their machine only", async (t) => {
    const laptop = await createLaptop(t)
    const { hosts } = await add(laptop, { key: 'id' })
    assert.ok(hosts.every(({ key }) => key === join(laptop.cwd, 'id')))
    await laptop.connect().reach()
    assert.deepEqual(await laptop.remembered(), ['ann@alias', 'ann@h1', 'ann@h3'])
    assert.deepEqual(laptop.h2.posts, [])
    laptop.h2.placement['hosts'] = [
      namedHost('h1'),
      namedHost('h2', { labels: { 'serfnode.ssh': 'root@new' } }),
    ]
    await laptop.connect().reach()
    assert.deepEqual(await laptop.remembered(), ['ann@new', 'ann@h1'])
    await add(laptop, { user: 'root' })
    assert.deepEqual(await laptop.remembered(), ['root@alias', 'root@h1'])
  })

  test('refuses a name that is wrong, missing, invalid or taken, and changes nothing', async (t) => {
    const laptop = await createLaptop(t)
    await assert.rejects(add(laptop, { name: 'blog' }), /is called shop, not blog/)
    laptop.h2.placement['hosts'] = [namedHost('h2', { labels: {} })]
    await assert.rejects(add(laptop), /has no name yet/)
    await assert.rejects(add(laptop, { name: '../x' }), /cannot name a cluster/)
    await assert.rejects(add(laptop, { name: 'shop' }), /another cluster called shop/)
    await createDockerContext(laptop, 'shop')
    await assert.rejects(add(laptop, { name: 'shop' }), /name of a Docker context/)
    assert.ok(!(await goesToShop(laptop, '-c shop host label h1 a=b')))
    assert.deepEqual(laptop.h2.posts, [])
  })
})

describe('a file that names its cluster', () => {
  test('is refused on another cluster, an unnamed one, and an engine without any', async (t) => {
    const { command, local, h1 } = await createLaptop(t, fileFor('blog'))
    const assertRefused = async (flags: string, reason: RegExp) => {
      for (const line of [
        'up',
        'down -v',
        'stop web',
        'compose ps',
        'volume import a b',
        'volume rm a --yes',
        'volume forget a --yes',
        'volume accept a --yes',
        'host rm h2 --yes',
        'forget h2 --yes',
      ]) {
        const { code, stderr } = await command(flags + line)
        assert.match(
          stderr,
          /compose.yaml:4:12: x-serfnode.cluster: this file is for the cluster blog/,
        )
        assert.match(stderr, reason)
        assert.ok(code > 0 && stderr.includes('choose it with -c blog;'), stderr)
      }
    }
    await assertRefused('-c shop ', /goes to shop/)
    await assertRefused('', /no node runs/)
    await local.startNode()
    await assertRefused('', /has no name/)
    assert.doesNotMatch((await command('compose run -e A=secret web')).stderr, /secret/)
    assert.deepEqual([...local.posts, ...h1.posts], [])
    assert.match((await command('config')).stdout, /cluster: blog/)
  })

  test('guards every command that changes something, except those for hosts and nodes', async () => {
    const unguarded: string[] = []
    for (const [name, load] of Object.entries(COMMANDS)) {
      if (name in ALIASES) continue
      const scope = findScope(name, { action: 'put', control: true, address: '10.0.0.1' })
      if (scope !== 'none' && scope !== 'reads' && !findProjectOptions(name, await load(), {}))
        unguarded.push(name)
    }
    // None of them gives up a project's data. A new command that does must not join this list.
    const expected = [
      'host add, host drain, host undrain, host reboot, host label, host address, host set, host reset',
      'host takeover, upgrade, leave, rebalance, keys, kv, build, run, deploy, drain, undrain',
      'rm, gc, event, lead, alerts test, open',
    ]
    assert.equal(unguarded.join(', '), expected.join(', '))
  })

  test('lets the commands for volumes pass on its own cluster', async (t) => {
    const { command } = await createLaptop(t, fileFor('shop'))
    for (const verb of ['rm', 'forget', 'accept']) {
      const { stderr } = await command(`-c shop volume ${verb} a --yes`)
      assert.match(stderr, /^cluster shop, through h1$/m)
    }
  })

  test('takes the name for those commands from COMPOSE_ENV_FILES', async (t) => {
    const { command, cwd, env } = await createLaptop(t, fileFor('$CLUSTER'))
    await writeFile(join(cwd, '.env'), 'CLUSTER=blog')
    await writeFile(join(cwd, 'shop.env'), 'CLUSTER=shop')
    assert.match((await command('-c shop volume rm a')).stderr, /is for the cluster blog/)
    Object.assign(env, { COMPOSE_ENV_FILES: 'shop.env' })
    assert.match((await command('-c shop volume rm a')).stderr, /^cluster shop, through h1$/m)
  })

  test('is refused despite a missing variable', async (t) => {
    const { command } = await createLaptop(
      t,
      fileFor('blog').replace('image: app', `image: "$\{A:?}"`),
    )
    assert.match((await command('-c shop stop web')).stderr, /is for the cluster blog/)
  })

  test('stops commands while it cannot be read', async (t) => {
    const { command, h1 } = await createLaptop(t, `${fileFor('blog')}<<<<<<< [`)
    assert.match((await command('-c shop rollback web')).stderr, /compose.yaml:\d/)
    assert.deepEqual(h1.posts, [])
  })

  test('works on a host of its cluster, also from a pipe, and down keeps the last node', async (t) => {
    const { command, local, cwd } = await createLaptop(t)
    await local.startNode({ [LABEL.byUp]: '1' })
    local.placement['hosts'] = [namedHost('h1', {}, `blog/${ID}`)]
    execFileSync('mkfifo', [join(cwd, 'pipe')])
    const [{ code, stderr }] = await Promise.all([
      command('down -f pipe'),
      writeFile(join(cwd, 'pipe'), fileFor('blog')),
    ])
    assert.deepEqual([code, stderr], [0, 'cluster blog, through h1\n'])
  })
})

test('a command for one machine is refused for a cluster', async (t) => {
  const { command, h1 } = await createLaptop(t)
  Object.assign(h1.docker, { readText: async () => undefined })
  for (const line of [
    'rm serfnode-host',
    'stop serfnode-host',
    'run app',
    'gc',
    'drain',
    'host reset',
    'host takeover',
  ])
    assert.match(
      (await command(`${line} -c shop`)).stderr,
      /acts on one machine.*h2: -H ssh:\/\/root@h2/s,
      line,
    )
})

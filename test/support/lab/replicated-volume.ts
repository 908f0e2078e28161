// A replicated volume on three servers, under a writer on each, and a laptop beside them.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { eventually, PATIENCE_MS } from '../eventually.ts'
import { printOnFailure } from '../failure-logs.ts'
import { IMAGE } from '../images.ts'
import { buildTools } from '../tools-image.ts'
import { commandOn, spawnCommand } from './command.ts'
import { findGaps, RECORDS, readWrites } from './database-writes.ts'
import type { LabHost } from './host.ts'
import { openLab } from './lab.ts'
import { installSshKey, openSsh, startSshd } from './ssh.ts'
import { addVolumeDisk } from './volume-disk.ts'
import { wipeHost } from './wipe.ts'

export const VOLUME_APP = 'serfnode-test-volume-app'
export const APP = { image: VOLUME_APP, pull_policy: 'never', user: 'nobody', init: true }
export const REPLICATED = { 'x-serfnode': { replicated: true } }
export const WRITER = {
  ...APP,
  command: ['files', 'write'],
  restart: 'always',
  volumes: ['files:/files', `${RECORDS}:/records`],
  deploy: { mode: 'global' },
}

/** A single Redis that flushes each write, and a client on each server. */
export const REDIS = {
  redis: {
    ...APP,
    command: 'redis-server --dir /files --appendonly yes --appendfsync always --protected-mode no',
    restart: 'always',
    volumes: ['queue:/files'],
  },
  caller: { ...WRITER, command: ['files', 'call'], volumes: [`${RECORDS}:/records`] },
}

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: '/srv/shop/compose.yaml' }
const SERVERS = ['h1', 'h2', 'h3']
const COMMAND_MS = 420_000

const LOGS = `for name in $(docker ps -a --format '{{.Names}}' --filter 'name=^/(shop-|serfnode-host$)'); do
  echo "--- $name on $(hostname)"; docker logs -t --tail 25 "$name" 2>&1 | cut -c12-19,31-300; done`

/** A server that has it as `debian:trixie-slim` builds the image of the copies without a network. */
export const buildVolumeApp = () => buildTools(VOLUME_APP, join(import.meta.dirname, 'volume-app'))

/** Each server has its volumes on a disk of its own, which can be full or lose its page cache. */
export const openReplicatedVolume = async (images: string[] = []) => {
  await buildVolumeApp()
  const lab = await openLab({ hosts: SERVERS.length + 1, images: [IMAGE, VOLUME_APP, ...images] })
  const servers = SERVERS.map((name) => lab.host(name))
  const laptop = lab.host('h4')
  for (const { name } of servers) await addVolumeDisk(lab, name)
  await Promise.all(servers.map(({ name }) => lab.boot(name)))
  const ssh = await openSsh(lab)
  await installSshKey(laptop, ssh)
  for (const server of servers) {
    await server.docker('tag', VOLUME_APP, 'debian:trixie-slim')
    await server.write(`${RECORDS}/host`, server.name)
    for (const file of ['writes', 'keys'])
      await server.exec(['install', '-m', '666', '/dev/null', `${RECORDS}/${file}`])
  }

  const trySerfnode = async (...argv: string[]) => {
    const { code, stdout, stderr } = await commandOn(laptop, argv, ENV, COMMAND_MS)
    return { code, stdout, output: stdout + stderr }
  }
  const serfnode = async (...argv: string[]): Promise<string> => {
    const { code, output } = await trySerfnode(...argv)
    assert.equal(code, 0, `serfnode ${argv.join(' ')}: ${output}`)
    return output
  }
  const readLogs = async (server: LabHost): Promise<string> =>
    (await server.isOn()) ? server.exec(['sh', '-c', LOGS]) : ''
  const stopPrinting = printOnFailure(async () =>
    [(await trySerfnode('ps')).output, ...(await Promise.all(servers.map(readLogs)))].join('\n'),
  )

  const writes = () => readWrites(lab, SERVERS)

  /** The name of the service's running container on a server, or ''. */
  const containerOn = (server: LabHost, service: string, ...filters: string[]): Promise<string> =>
    server.docker(
      'ps',
      '--format',
      '{{.Names}}',
      '--filter',
      `name=^/shop-${service}-[0-9]`,
      ...filters,
    )

  const untilWriting = async (
    hosts: readonly LabHost[] = servers,
    file = 'writes',
  ): Promise<void> => {
    const since = Date.now()
    const probe = () => {
      const silent = hosts.filter(
        ({ name }) => !readWrites(lab, [name], file).some(({ sent }) => sent > since),
      )
      assert.deepEqual(
        silent.map(({ name }) => name),
        [],
        'no file is acknowledged there',
      )
    }
    await eventually(probe, { every: 250 })
  }

  /** Waits until these servers have a whole copy of the volume with that key. */
  const untilWhole = async (key = 'files', hosts: readonly LabHost[] = servers): Promise<void> => {
    for (const host of hosts) {
      const probe = async () => {
        const healthy = await containerOn(host, `${key}-copy`, '--filter', 'health=healthy')
        assert.notEqual(healthy, '', `${host.name} has no whole copy of ${key}`)
      }
      // It may be repaired, found to be stuck, and filled again.
      await eventually(probe, { every: 1_000, within: 3 * PATIENCE_MS })
    }
  }

  const findMissing = async (
    server: LabHost,
    service: string,
    folder: string,
    ids: readonly string[],
  ): Promise<string[]> => {
    assert.notEqual(ids.length, 0)
    const [container = ''] = (await containerOn(server, service)).split('\n')
    const line = ['docker', 'exec', '-i', container, 'files', 'check', folder]
    return (
      (await server.exec(line, { input: ids.join('\n'), timeoutMs: 300_000 })).match(/\S+/g) ?? []
    )
  }

  const assertFilesIn: (...args: Parameters<typeof findMissing>) => Promise<void> = async (
    ...args
  ) => assert.deepEqual(await findMissing(...args), [], `${args[1]} on ${args[0].name} lacks files`)

  const boot = async (server: LabHost): Promise<void> => {
    await lab.boot(server.name)
    await startSshd(server, ssh)
  }

  return {
    lab,
    close: () => stopPrinting().then(lab.close),
    servers,
    laptop,
    trySerfnode,
    serfnode,
    spawn: (...argv: string[]) => spawnCommand(laptop, argv, ENV),
    writes,
    keys: () => readWrites(lab, SERVERS, 'keys'),
    findMissing,
    /** The one of these servers on which Redis runs. */
    findRedis: (hosts: readonly LabHost[] = servers): Promise<LabHost> =>
      eventually(async () => {
        const names = await Promise.all(hosts.map((host) => containerOn(host, 'redis')))
        const [host, other] = hosts.filter((_, at) => names[at])
        return host && !other ? host : assert.fail(`Redis runs as ${names}`)
      }),
    /** The acknowledged keys that Redis lacks. */
    findMissingKeys: async (server: LabHost): Promise<string[]> => {
      const ids = readWrites(lab, SERVERS, 'keys').map(({ id }) => id)
      assert.notEqual(ids.length, 0)
      const line = [
        'exec',
        await containerOn(server, 'caller'),
        'redis-cli',
        '-e',
        '-h',
        'redis',
        'keys',
        '*',
      ]
      const stored = new Set((await server.docker(...line)).split('\n'))
      return ids.filter((id) => !stored.has(id))
    },
    containerOn,
    untilWriting,
    untilWhole,
    boot,
    except: (...hosts: LabHost[]): LabHost[] => servers.filter((host) => !hosts.includes(host)),

    writeProject: (services: object, volumes: object = { files: REPLICATED }, keys: object = {}) =>
      laptop.write(ENV.COMPOSE_FILE, JSON.stringify({ name: 'shop', services, volumes, ...keys })),

    found: async (hosts: readonly LabHost[] = servers): Promise<void> => {
      await serfnode('host', 'add', '--new', 'shop', ...hosts.map(({ address }) => address))
      await serfnode('context', 'use', 'shop')
    },

    /** Switches a server off, so that `bootEmpty` starts none of its containers. */
    destroy: async (server: LabHost): Promise<void> => {
      await server.exec(['sh', '-c', 'docker ps -q | xargs docker update --restart no || true'])
      await lab.kill(server.name)
    },

    /** Switches a server on as if it were a new one at the same address. */
    bootEmpty: async (server: LabHost): Promise<void> => {
      await boot(server)
      await wipeHost(server)
      await server.docker('network', 'prune', '-f')
    },

    /** Runs `work`, waits until the writers on `hosts` write, and prints their longest gap. Returns it in ms. */
    measure: async (event: string, hosts: readonly LabHost[], work: () => Promise<unknown>) => {
      const since = Date.now()
      await work()
      await untilWriting(hosts)
      const longest = Math.max(...hosts.map(({ name }) => findGaps(writes(), name, since)[0] ?? 0))
      console.log(`${event}: the writers pause for ${(longest / 1000).toFixed(1)} s`)
      return longest
    },

    /** A container of the app sees every file that was acknowledged to any writer. */
    assertReadable: (server: LabHost, service = 'writer') =>
      assertFilesIn(
        server,
        service,
        '/files',
        writes().map(({ id }) => id),
      ),

    /** Once the copies on these servers are whole, the disk of each has every acknowledged file. */
    assertOnEveryCopy: async (hosts: readonly LabHost[] = servers): Promise<void> => {
      const [ids, since] = [writes().map(({ id }) => id), Date.now()]
      // A copy learns within some seconds that it is behind.
      await eventually(() => assert.ok(writes().some(({ sent }) => sent > since + 6_000)))
      await untilWhole('files', hosts)
      for (const host of hosts) await assertFilesIn(host, 'files-copy', '/store/brick/data', ids)
    },
  }
}

export type ReplicatedVolume = Awaited<ReturnType<typeof openReplicatedVolume>>

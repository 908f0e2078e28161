// A replicated volume on three servers, under a writer on each, and a laptop beside them.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { eventually } from '../eventually.ts'
import { printOnFailure } from '../failure-logs.ts'
import { IMAGE } from '../images.ts'
import { buildTools } from '../tools-image.ts'
import { commandOn } from './command.ts'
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

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: '/srv/shop/compose.yaml' }
const SERVERS = ['h1', 'h2', 'h3']
const COMMAND_MS = 420_000

const LOGS = `for name in $(docker ps -a --format '{{.Names}}' --filter 'name=^/(shop-|serfnode-host$)'); do
  echo "--- $name on $(hostname)"; docker logs -t --tail 25 "$name" 2>&1 | cut -c12-19,31-300; done`

/** Each server has its volumes on a disk of its own, which can be full or lose its page cache. */
export const openReplicatedVolume = async (images: string[] = []) => {
  await buildTools(VOLUME_APP, join(import.meta.dirname, 'volume-app'))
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
    await server.exec(['install', '-m', '666', '/dev/null', `${RECORDS}/writes`])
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

  const untilWriting = async (hosts: readonly LabHost[] = servers): Promise<void> => {
    const since = Date.now()
    const probe = () => {
      const silent = hosts.filter(
        ({ name }) => !readWrites(lab, [name]).some(({ sent }) => sent > since),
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
      await eventually(probe, { every: 1_000 })
    }
  }

  const assertFilesIn = async (
    server: LabHost,
    service: string,
    folder: string,
    ids: readonly string[],
  ) => {
    assert.notEqual(ids.length, 0)
    const line = [
      'docker',
      'exec',
      '-i',
      await containerOn(server, service),
      'files',
      'check',
      folder,
    ]
    const lost = await server.exec(line, { input: ids.join('\n'), timeoutMs: 300_000 })
    assert.equal(
      lost.trim(),
      '',
      `of ${ids.length} acknowledged files, ${service} on ${server.name} lacks these`,
    )
  }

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
    writes,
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

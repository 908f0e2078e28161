import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { tryRun } from '../../../scripts/setup/run.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import type { OtherEngine } from '../../support/engines/start.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'

/** Answers each message on port 7000, TCP or UDP, with its own name and the sender's address. */
const SERVER = `
const answer = (address) => process.env.NAME + ' ' + address
require('net').createServer((socket) => socket.on('error', () => {}).on('data', () => socket.write(answer(socket.remoteAddress)))).listen(7000, '0.0.0.0')
const udp = require('dgram').createSocket('udp4', (_, { address, port }) => udp.send(answer(address), port, address))
udp.bind(7000)`

/** Prints the name in the answer of a server, or why there is none. */
const CLIENT = `
const end = (text) => process.exit(console.log(text))
const socket = require('net').connect(7000, process.argv[1]).setTimeout(3000, () => end('unreachable'))
socket.on('error', () => end('unreachable')).on('data', (data) => end(String(data).split(' ')[0])).write('?')`

const service = (name: string, networks: string[]) => ({
  image: IMAGE,
  entrypoint: ['node', '-e', SERVER],
  environment: { NAME: name },
  networks,
  expose: ['7000'],
  tmpfs: ['/serfnode'],
  healthcheck: { disable: true },
  stop_signal: 'SIGKILL',
})

const PROJECT = {
  name: 'shop',
  services: {
    web: { ...service('web', ['front']), scale: 2, ports: ['7001:7000', '7001:7000/udp'] },
    api: {
      ...service('api', ['front', 'back']),
      volumes: ['./api.conf:/api.conf:ro', './logs:/logs'],
    },
    db: { ...service('db', ['back']), volumes: ['rows:/rows'] },
  },
  networks: { front: {}, back: { internal: true } },
  volumes: { rows: {} },
}

const ask = async (socket: Socket): Promise<string> => {
  socket.write('?')
  return String((await once(socket, 'data', { signal: AbortSignal.timeout(5_000) }))[0])
}

/** The part of the engine story that runs a Compose file. DOCKER_HOST names the engine. */
export const describeComposeProject = (engine: () => OtherEngine, hidesClients: boolean): void => {
  describe('a Compose project', () => {
    const serfnode = async (...argv: string[]): Promise<void> => {
      const options = { cwd: engine().folder, timeoutMs: 300_000 }
      const result = await tryRun(process.execPath, [join(DIST, 'cli.cjs'), ...argv], options)
      assert.equal(result.code, 0, result.stderr)
    }
    const call = (from: string, target: string): Promise<string> =>
      docker('exec', `shop-${from}-1`, 'node', '-e', CLIENT, target)
    const connectToWeb = (): Socket => connect(7001, engine().address).on('error', () => {})

    before(async () => {
      writeFileSync(join(engine().folder, 'compose.yaml'), JSON.stringify(PROJECT))
      writeFileSync(join(engine().folder, 'api.conf'), 'settings')
      await serfnode('up')
    })

    test('connects services that share a network, and no others', async () => {
      assert.deepEqual([await call('web', 'api'), await call('api', 'web')], ['api', 'web'])
      assert.deepEqual([await call('api', 'db'), await call('db', 'api')], ['db', 'api'])
      const format = '{{.NetworkSettings.Networks.shop_back.IPAddress}}'
      const dbAddress = await docker('inspect', '-f', format, 'shop-db-1')
      assert.equal(await call('api', dbAddress), 'db')
      for (const target of ['db', dbAddress]) assert.equal(await call('web', target), 'unreachable')
    })

    test(`publishes TCP and UDP ports, and ${hidesClients ? 'says that it hides' : 'keeps'} the client's address`, async (t) => {
      const [tcp, udp] = [connectToWeb(), createSocket('udp4')]
      t.after(() => [tcp.destroy(), udp.close()])
      const tcpAnswer = await ask(tcp)
      const routerAddress = '{{.NetworkSettings.Networks.shop_front.IPAddress}}'
      const client = hidesClients
        ? await docker('inspect', '-f', routerAddress, 'serfnode-router')
        : tcp.localAddress
      assert.equal(tcpAnswer, `web ${client}`)
      const answer = await eventually(() => {
        udp.send('?', 7001, engine().address)
        return once(udp, 'message', { signal: AbortSignal.timeout(1_000) })
      })
      assert.equal(String(answer[0]), `web ${client}`)
      await eventually(async () => {
        const { stdout } = await tryDocker(['exec', 'serfnode-host', 'serfnode', 'status'])
        assert.equal(/addresses are hidden/.test(stdout), hidesClients, stdout)
      })
    })

    test('keeps connections, names and ports while the node is stopped', async (t) => {
      const open = connectToWeb()
      t.after(() => open.destroy())
      await ask(open)
      await docker('stop', '-t', '10', 'serfnode-host')
      const fresh = connectToWeb()
      t.after(() => fresh.destroy())
      for (const socket of [open, fresh]) assert.match(await ask(socket), /^web /)
      assert.deepEqual([await call('web', 'api'), await call('db', 'api')], ['api', 'api'])
    })

    test('works again after a restart of the router, without the node', async () => {
      await docker('restart', '-t', '10', 'serfnode-router')
      await untilEqual(() => call('web', 'api'), 'api')
      await docker('start', 'serfnode-host')
    })

    test('mounts the copy of a project file that is gone', async () => {
      rmSync(join(engine().folder, 'api.conf'))
      await serfnode('up')
      assert.equal(await docker('exec', 'shop-api-1', 'cat', '/api.conf'), 'settings')
      assert.match(
        await docker('inspect', '-f', '{{json .Mounts}}', 'shop-api-1'),
        /serfnode-mount-/,
      )
    })

    test('leaves no container or network after down', async () => {
      await serfnode('down', '-v')
      const names = await docker('ps', '-a', '--format', '{{.Names}}')
      const networks = await docker('network', 'ls', '--format', '{{.Name}}')
      assert.doesNotMatch(`${names}\n${networks}`, /^(shop|serfnode)/m)
    })
  })
}

// Pebble in strict mode, which validates through a DNS server of the test. Declare `needs=pebble`.
import { spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PEBBLE_FOLDER } from '../../scripts/setup/pebble.ts'
import { eventually } from './eventually.ts'
import { freePort } from './free-port.ts'
import type { LabHost } from './lab/host.ts'
import { runLocally } from './lab/programs.ts'

type PebbleOptions = {
  /** It runs in the network of this host, with DNS on port 53. */
  host?: LabHost
  /** Where it listens. Defaults to the host's address, or to loopback. */
  address?: string
  /** Where it sends HTTP-01 challenges. */
  httpPort?: number
  lifetimeS?: number
  env?: Record<string, string>
}

/** Pebble reuses no authorization, and validates without a delay. */
const ENV = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' }
/** Only DNS, and only the records that a test adds. */
const UNUSED = ['http01', 'https01', 'tlsalpn01', 'doh', 'defaultIPv4', 'defaultIPv6']

export const startPebble = async (options: PebbleOptions = {}) => {
  const {
    host,
    address = host?.address ?? '127.0.0.1',
    httpPort = 80,
    lifetimeS = 90 * 86_400,
  } = options
  const listen = async (port: number) => `${address}:${host ? port : await freePort()}`
  const [acme, management, resolver, dnsApi] = await Promise.all([
    listen(14000),
    listen(15000),
    listen(53),
    listen(8055),
  ])
  const cwd = await mkdtemp(join(tmpdir(), 'serfnode-pebble-'))
  const { cert: ca } = await writeServerCertificate(cwd, address)
  const pebble = {
    listenAddress: acme,
    managementListenAddress: management,
    certificate: 'cert.pem',
    privateKey: 'key.pem',
    httpPort,
    certificateValidityPeriod: lifetimeS,
    retryAfter: { authz: 1, order: 1 },
  }
  await writeFile(join(cwd, 'config.json'), JSON.stringify({ pebble }))

  const enter = host ? ['nsenter', `--target=${await host.pid()}`, '--net'] : []
  let log = ''
  const start = (program: string, ...args: string[]) => {
    const env = { PATH: process.env['PATH'], ...ENV, ...options.env }
    const child = spawn(
      'setpriv',
      ['--pdeathsig=KILL', ...enter, join(PEBBLE_FOLDER, program), ...args],
      { cwd, env },
    )
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        log += text
      })
    return child
  }
  const curl = (...args: string[]) =>
    runLocally(
      'env',
      [...enter, 'curl', '-fsS', '-m30', '--noproxy', '*', '--cacert', 'cert.pem', ...args],
      { cwd },
    )
  const editDns = (action: string, body: object) =>
    curl(`http://${dnsApi}/${action}`, '-d', JSON.stringify(body))
  const dns = start(
    'pebble-challtestsrv',
    `-dns01=${resolver}`,
    `-management=${dnsApi}`,
    ...UNUSED.map((flag) => `-${flag}=`),
  )
  const authority = start('pebble', '-strict', '-config=config.json', `-dnsserver=${resolver}`)
  const close = async (): Promise<void> => {
    for (const child of [dns, authority]) child.kill('SIGKILL')
    await rm(cwd, { recursive: true, force: true })
  }
  const directory = `https://${acme}/dir`
  const [root] = await eventually(() =>
    Promise.all([
      curl(`https://${management}/roots/0`),
      curl(directory),
      editDns('clear-a', { host: 'a.test' }),
    ]),
  ).catch(async (cause: unknown) => {
    await close()
    throw new Error(`Pebble did not start: ${log}`, { cause })
  })

  return {
    directory,
    /** For `acme_ca`. */
    ca,
    /** Of the certificates that it issues. */
    root,
    resolver,
    dnsApi: `http://${dnsApi}`,
    /** Replaces the name's A records. */
    point: async (name: string, ...addresses: string[]): Promise<void> => {
      await editDns('clear-a', { host: name })
      if (addresses.length > 0) await editDns('add-a', { host: name, addresses })
    },
    log: (): string => log,
    countOrders: (): number => log.split('Added order').length - 1,
    isRevoked: async (chain: string): Promise<boolean> => {
      const url = `https://${management}/cert-status-by-serial/${new X509Certificate(chain).serialNumber}`
      return JSON.parse(await curl(url)).Status === 'Revoked'
    },
    freeze: (): boolean => authority.kill('SIGSTOP'),
    thaw: (): boolean => authority.kill('SIGCONT'),
    close,
  }
}

export type Pebble = Awaited<ReturnType<typeof startPebble>>

/** Writes a self-signed `cert.pem` and its `key.pem`. */
export const writeServerCertificate = async (cwd: string, address: string) => {
  const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -addext subjectAltName=IP:${address} -keyout key.pem -out cert.pem`
  await runLocally('openssl', args.split(' '), { cwd })
  const read = (name: string) => readFile(join(cwd, name), 'utf8')
  return { cert: await read('cert.pem'), key: await read('key.pem') }
}

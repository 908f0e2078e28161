// The sockets on which programs of a host listen, from the kernel's tables in /proc/net.

import { randomBytes } from 'node:crypto'
import { readdir, readFile, readlink } from 'node:fs/promises'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { runHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { normalizeIp } from '../../lib/ip.ts'
import { isNodeContainer, LABEL } from '../../runtime/labels.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-network.ts'
import type { HostPort } from '../../spec/service/host-ports.ts'

/** `inode` is known only for the sockets of the machine that runs this command. */
export type Listener = HostPort & { inode?: string }

const TABLES = ['tcp', 'tcp6', 'udp', 'udp6'].map((name) => `/proc/net/${name}`)
/** The states of a listening TCP socket, and of a UDP socket that is not connected. */
const STATE = { tcp: '0A', udp: '07' } as const
const ROW = /^\/proc\/net\/(tcp|udp)6?: *\d+: (\w{8}|\w{32}):(\w{4}) \S+ (\w\w)(?: +\S+){5} +(\d+)/

/** Each line begins with the path of its table and a colon, as `grep` prints it. */
export const parseListeners = (lines: readonly string[]): Required<Listener>[] =>
  lines.flatMap((line) => {
    const [, protocol, address = '', port = '', state, inode = ''] = ROW.exec(line) ?? []
    if ((protocol !== 'tcp' && protocol !== 'udp') || state !== STATE[protocol]) return []
    return { protocol, address: parseAddress(address), port: Number.parseInt(port, 16), inode }
  })

/** The kernel prints words of 32 bits in the processor's byte order, which is little-endian. */
const parseAddress = (hex: string): string => {
  const bytes = Buffer.from(hex, 'hex').swap32()
  if (bytes.length === 4) return bytes.join('.')
  const address = normalizeIp(bytes.toString('hex').replace(/(.{4})(?!$)/g, '$1:'))
  return address.replace(/^::ffff:(?=\d+\.)/, '')
}

/** `containers` are those of the engine. Without a node among them, nothing is found. */
export const readListeners = async (
  docker: Docker,
  containers: readonly ContainerSummary[],
  signal: AbortSignal,
): Promise<Listener[]> => {
  if (await sharesEngineNetwork(containers)) return readOwnListeners()
  const node = containers.find(({ Labels }) => LABEL.image in Labels && isNodeContainer(Labels))
  return node ? readThroughHelper(docker, node.ImageID, signal) : []
}

const readText = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '')

/** It does if this process sees the bridge of the engine's network `serfnode`. */
const sharesEngineNetwork = async (containers: readonly ContainerSummary[]): Promise<boolean> => {
  const id = containers
    .map(({ NetworkSettings }) => NetworkSettings.Networks[REPLICA_NETWORK]?.NetworkID)
    .find(Boolean)
  return id !== undefined && (await readText('/proc/net/dev')).includes(`br-${id.slice(0, 12)}:`)
}

const readOwnListeners = async (): Promise<Listener[]> => {
  const tables = TABLES.map(async (path) =>
    (await readText(path)).split('\n').map((line) => `${path}:${line}`),
  )
  return parseListeners((await Promise.all(tables)).flat())
}

export const readThroughHelper = async (
  docker: Docker,
  image: string,
  signal: AbortSignal,
  networkMode = 'host',
): Promise<Listener[]> => {
  const name = `serfnode-ports-${randomBytes(4).toString('hex')}`
  const config = helperConfig({
    Image: image,
    Entrypoint: ['grep'],
    Cmd: ['-sE', ` (${STATE.tcp}|${STATE.udp}) `, ...TABLES],
    Labels: { [LABEL.helper]: 'reading' },
    HostConfig: {
      NetworkMode: networkMode,
      ...(networkMode === 'host' && { UsernsMode: 'host' }),
      LogConfig: { Type: 'json-file' },
    },
  })
  return runHelper(docker, { name, config }, async (id) => {
    let text = ''
    for await (const { data } of docker.logs(id, { follow: true, signal })) text += data.toString()
    return parseListeners(text.split('\n')).map(({ inode: _, ...listener }) => listener)
  })
}

/** `nginx (process 812)`. Undefined if this user may not see the process that has the socket. */
export const findProgram = async ({ inode }: Listener): Promise<string | undefined> => {
  if (inode === undefined) return undefined
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => [])
    const targets = await Promise.all(
      descriptors.map((descriptor) => readlink(`/proc/${pid}/fd/${descriptor}`).catch(() => '')),
    )
    if (targets.includes(`socket:[${inode}]`))
      return `${(await readText(`/proc/${pid}/comm`)).trim()} (process ${pid})`
  }
  return undefined
}

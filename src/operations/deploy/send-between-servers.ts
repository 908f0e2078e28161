// Copies the image of Serfnode from a host to a new machine, without passing it through this one. The
// new machine listens at the gossip port, which must be open for the hosts anyway. The image is no
// secret, so it travels in clear; its hash travels over ssh, and is checked before the image is loaded.

import type { Docker } from '../../drivers/docker/client.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import {
  readFirstLogLine,
  removeHelper,
  runHelper,
} from '../../drivers/docker/helpers/lifecycle.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { MEGABYTE, toMegabytes } from '../../drivers/docker/transfer/streams.ts'
import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { Screen } from '../../lib/terminal/screen.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import { GOSSIP_PORT } from '../run-node/gossip-port.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run-node/host-path.ts'
import type { SendRequest } from './image-sender/main.ts'
import type { LocalImage } from './local-image.ts'
import type { LoginFacts } from './login-facts.ts'

type Servers = {
  /** The engine that has the image. */
  local: Docker
  remote: Docker
  host: SshHost
  login: LoginFacts
  progress: Progress
  signal: AbortSignal
}

const RECEIVER = 'serfnode-receiver'
const TIMEOUT_MS = 30 * 60_000
const SILENCE_SECONDS = 20

export const receiveScript = (hash: string, size: number): string =>
  withVariables(embedScript('./receive-image.sh', import.meta.url), {
    PROGRAM: embedScript('./receive-image.pl', import.meta.url),
    HASH: hash,
    SIZE: size,
    LABEL: LABEL.helper,
    RECEIVER,
    GOSSIP_PORT,
    SILENCE_SECONDS,
    MEGABYTE,
  })

const senderConfig = (request: SendRequest) =>
  helperConfig({
    Image: SERFNODE_IMAGE,
    User: '0:0',
    Entrypoint: ['/usr/local/bin/node', '/usr/lib/serfnode/image-sender.cjs'],
    Cmd: [JSON.stringify(request)],
    Labels: { [LABEL.helper]: 'image-sender' },
    HostConfig: {
      AutoRemove: true,
      Mounts: [{ Type: 'bind', Source: request.socketPath, Target: request.socketPath }],
    },
  })

const send = async ({ name, image }: LocalImage, servers: Servers): Promise<number> => {
  const { local, remote, host, login, progress } = servers
  const signal = deadlineSignal(TIMEOUT_MS, servers.signal)
  const known = [login.given, ...(login.interfaces ?? []).map(({ address }) => address)]
  const addresses = [...new Set(known.filter((address) => address !== undefined))]
  const request = { socketPath: DEFAULT_DOCKER_SOCKET, image: name, addresses, port: GOSSIP_PORT }
  const step = `sending ${name} to ${host.at}, from server to server`
  progress.update(`${step}: Docker is packing it`)
  return runHelper(local, { config: senderConfig(request) }, async (id) => {
    let lastLine = (await readFirstLogLine(local, id, signal)) ?? 'the sender printed nothing'
    const [, hash, size] = /^([0-9a-f]{64}) (\d{1,12})$/.exec(lastLine) ?? []
    if (hash === undefined) throw new Error(lastLine)
    const total = toMegabytes(Number(size))
    const onLine = (line: string): void => {
      const [, received] = /^received (\d+)$/.exec(line) ?? []
      if (received) progress.update(`${step}: ${toMegabytes(Number(received))} of ${total} MB`)
      else if (!/^$|level=error|^Run 'docker/.test(line)) lastLine = line
    }
    // After an interrupt, the script goes on until its container ends.
    const code = await host
      .run(receiveScript(hash, Number(size)), onLine, signal)
      .finally(() => removeHelper(remote, RECEIVER))
    const loaded = code === 0 && (await remote.inspectImage(name))
    if (loaded && imageFingerprint(loaded) === imageFingerprint(image)) return Number(size)
    throw new Error(lastLine)
  })
}

/** Resolves to the bytes sent. If the image has not arrived, says why, and resolves to undefined. */
export const sendBetweenServers = (
  image: LocalImage,
  servers: Servers,
  err: Screen,
): Promise<number | undefined> =>
  send(image, servers).catch((error: unknown) => {
    servers.signal.throwIfAborted()
    const cause = printable(describeError(error))
    err.line(
      `${image.name} passes through this machine, since ${servers.host.at} cannot get it directly: ${cause}`,
    )
    return undefined
  })

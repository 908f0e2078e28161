// Orders one certificate by DNS-01, in a container of lego. The account's key and the credentials go
// through its standard input into memory, so neither `docker inspect` nor a disk has them.

import type { KeyObject } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { AcmeError, readRateLimit } from '../../drivers/acme/errors.ts'
import { type Docker, isDockerError } from '../../drivers/docker/client.ts'
import { removeHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { adviseOnResolvers, describeLegoFailure } from '../../drivers/lego/lego-failure.ts'
import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { shellQuote } from '../../lib/strings.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { toPem } from '../../lib/x509.ts'
import type { AcmeDns } from '../../spec/ingress/acme-dns.ts'
import { startAttachedHelper } from '../attached-helper.ts'
import { LABEL } from '../labels.ts'

/** Its message has no credentials. */
export class LegoError extends SerfnodeError<'image' | 'failed' | 'timeout'> {}

/** Version 5 has other flags and folders. */
export const LEGO_IMAGE = 'goacme/lego:v4.35.2'

/** Includes the pull. Some providers take many minutes to publish a record. */
export const LEGO_TIMEOUT_MS = 15 * 60_000

const PURPOSE = 'lego'
const HOST_CONFIG = { NetworkMode: 'bridge', ReadonlyRootfs: true, Tmpfs: { '/tmp': 'size=8m' } }

type LegoOptions = LegoOrder & { docker: Docker; timeoutMs?: number; signal: AbortSignal }

/** Resolves to the chain in PEM. The account must exist: lego does not create one. */
export const orderWithLego = async (options: LegoOptions): Promise<string> => {
  const { docker, dns, timeoutMs = LEGO_TIMEOUT_MS } = options
  const signal = deadlineSignal(timeoutMs, options.signal)
  const operation = `DNS-01 with ${dns.provider}`
  try {
    await removeUnstarted(docker, timeoutMs)
    const { input, output, close } = await startLego(docker, dns.image ?? LEGO_IMAGE, signal)
    input.write(toLegoInput(options, timeoutMs))
    const result = await text(output).finally(close)
    if (result.trimStart().startsWith('-----BEGIN CERTIFICATE-----')) return result.trimStart()
    throw toOrderError(operation, describeLegoFailure(result, dns.environment), dns.resolvers)
  } catch (error) {
    if (error instanceof LegoError || error instanceof AcmeError || options.signal.aborted)
      throw error
    const reason = signal.aborted
      ? `lego did not finish within ${timeoutMs / 1000} s`
      : describeLegoFailure(describeError(error), dns.environment)
    throw new LegoError(signal.aborted ? 'timeout' : 'failed', `${operation}: ${reason}`)
  }
}

export const toOrderError = (operation: string, reason: string, resolvers?: readonly string[]) => {
  const facts = readRateLimit(reason, Date.now())
  if (facts) return new AcmeError('refused', `${operation}: ${reason}`, { facts })
  return new LegoError('failed', `${operation}: ${reason}${adviseOnResolvers(reason, resolvers)}`)
}

const startLego = (docker: Docker, image: string, signal: AbortSignal) => {
  const spec = { purpose: PURPOSE, image, command: LEGO_COMMAND, host: HOST_CONFIG }
  return startAttachedHelper(docker, spec, signal).catch(async (error: unknown) => {
    if (!isDockerError(error, 'not-found')) throw error
    await docker.pullImage(image, { signal }).catch((cause: unknown) => {
      const advice = 'load it on each host, or name another in x-serfnode.acme_dns.image'
      throw new LegoError('image', `DNS-01 needs ${image}; ${advice}`, { cause })
    })
    return startAttachedHelper(docker, spec, signal)
  })
}

/** A container removes itself, unless the agent died before it could start it. */
const removeUnstarted = async (docker: Docker, minAgeMs: number): Promise<void> => {
  const labels = [`${LABEL.helper}=${PURPOSE}`]
  for (const { Id, State, Created } of await docker.listContainers({ all: true, labels }))
    if (State !== 'running' && Date.now() - Created * 1000 > minAgeMs)
      await removeHelper(docker, Id)
}

// What runs in lego's container. It needs `/lego` of version 4, and a shell with BusyBox's commands.

type LegoOrder = {
  dns: AcmeDns
  /** The URL of the ACME directory, and the PEM of the authority that has signed its server. */
  directory: string
  ca?: string | undefined
  accountKey: KeyObject
  /** In DER. */
  csr: Buffer
}

export const LEGO_COMMAND = ['sh', '-c', embedScript('./run-input.sh', import.meta.url)]

/** lego names an account's folder after `--email`, which it sends only to register one. */
const ACCOUNT = 'serfnode'
/** The agent's own deadline comes first, unless the agent is frozen. */
const GRACE_S = 10

/** The secrets travel in the input, since the engine shows a container's command and variables. */
export const toLegoInput = (order: LegoOrder, timeoutMs: number): string => {
  const { dns, ca, accountKey, csr } = order
  const directory = new URL(order.directory)
  const variables = { HOME: '/tmp', ...dns.environment, LEGO_CA_CERTIFICATES: ca ? 'ca.pem' : '' }
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`)
  const flags = [`--server=${directory.href}`, `--email=${ACCOUNT}`, `--dns=${dns.provider}`]
  for (const resolver of dns.resolvers ?? []) flags.push(`--dns.resolvers=${resolver}`)
  const script = withVariables(embedScript('./lego.sh', import.meta.url), {
    ACCOUNT_FOLDER: `accounts/${directory.host.replaceAll(':', '_')}/${ACCOUNT}`,
    ACCOUNT_KEY: String(accountKey.export({ format: 'pem', type: 'sec1' })),
    REQUEST: toPem('CERTIFICATE REQUEST', csr),
    CA: ca ?? '',
    TIMEOUT_S: Math.ceil(timeoutMs / 1000) + GRACE_S,
  })
  const words = [...assignments, '--', ...flags].map(shellQuote).join(' ')
  return `${Buffer.from(`set -- ${words}\n${script}`).toString('base64')}\n`
}

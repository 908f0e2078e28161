// Orders one certificate by DNS-01, in a container of lego. The account's key and the credentials go
// through its standard input into memory, so neither `docker inspect` nor a disk has them.
import { text } from 'node:stream/consumers'
import { AcmeError, readRateLimit } from '../../drivers/acme/errors.ts'
import { type Docker, isDockerError } from '../../drivers/docker/client.ts'
import { removeHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { adviseOnResolvers, describeLegoFailure } from '../../drivers/lego/lego-failure.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { startAttachedHelper } from '../attached-helper.ts'
import { LABEL } from '../labels.ts'
import { LEGO_COMMAND, type LegoOrder, toLegoInput } from './lego-script.ts'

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

// Docker gives a container the host's name servers each time it starts. The router outlives those
// containers, so the node tells it the servers before each start.

import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pollUntil } from '../../lib/time.ts'
import {
  DOCKER_RESOLVER,
  parseListedServers,
  parseServers,
  planUpstreams,
  type UpstreamFacts,
} from './plan-upstreams.ts'
import type { Router } from './router.ts'
import { ROUTER_NAME } from './router-container.ts'

export type NameServerFollowerOptions = {
  docker: Pick<Docker, 'inspectContainer' | 'restartContainer' | 'version'>
  router: Pick<Router, 'exec' | 'status'>
  /** The words after `nameserver` in the host's resolv.conf. */
  readHostServers(): Promise<string>
  log: Logger
  signal: AbortSignal
}

const RESTART_POLL = { timeoutMs: 30_000, intervalMs: 200 }
const DOCKER_24_API_MINOR = 43

const READ_SCRIPT = embedScript('./read-servers.sh', import.meta.url)
export const WRITE_SCRIPT = embedScript('./write-upstreams.sh', import.meta.url)

/** Returns a function that gives the router the host's current name servers. It never rejects. */
export const createNameServerFollower = (options: NameServerFollowerOptions) => {
  const { docker, router, log, signal } = options
  let running: Promise<void> | undefined
  let applied: { start: string; servers: string } | undefined
  /** If a restart does not bring these servers, another one would not either. */
  let restartedFor: string | undefined
  let isPodman = false

  const findRouter = async (): Promise<ContainerInspect | undefined> => {
    const container = await inspectIfExists(docker, ROUTER_NAME)
    return container?.State.Running && router.status().applied ? container : undefined
  }

  /** Undefined on Podman, whose resolver is outside the router. */
  const readFacts = async (hostServers: readonly string[]): Promise<UpstreamFacts | undefined> => {
    const text = await router.exec(['sh', '-ec', READ_SCRIPT, 'sh', hostServers.join(' ')])
    if (!text.includes(`\nnameserver ${DOCKER_RESOLVER}\n`)) return undefined
    const listed = parseListedServers(text)
    const { ApiVersion } = await docker.version()
    return {
      hostServers,
      dockerServers: listed ?? parseServers(text.split('\n')[0] ?? ''),
      isListed: listed !== undefined,
      doubtsNxdomain: Number(ApiVersion.split('.')[1]) < DOCKER_24_API_MINOR,
    }
  }

  const restart = async (container: ContainerInspect, facts: UpstreamFacts): Promise<void> => {
    const servers = facts.hostServers.join(' ')
    log.warn({ servers }, "restarting the router, which cannot reach the host's new name server")
    await docker.restartContainer(container.Id, { timeoutS: 0 })
    restartedFor = servers
    const next = await pollUntil(findRouter, { ...RESTART_POLL, signal })
    if (next) await apply(next, facts.hostServers)
  }

  const apply = async (
    container: ContainerInspect,
    hostServers: readonly string[],
  ): Promise<void> => {
    const [start, servers] = [`${container.Id} ${container.State.StartedAt}`, hostServers.join(' ')]
    if (applied?.start === start && applied.servers === servers) return
    if (restartedFor !== servers) restartedFor = undefined
    const facts = await readFacts(hostServers)
    isPodman = facts === undefined
    const plan = facts && planUpstreams(facts)
    if (facts && plan?.type === 'restart' && restartedFor === undefined)
      return restart(container, facts)
    if (plan?.type === 'upstreams')
      await router.exec(['sh', '-ec', WRITE_SCRIPT, 'sh', ...plan.lines])
    applied = { start, servers }
  }

  const update = async (): Promise<void> => {
    const container = isPodman ? undefined : await findRouter()
    if (!container) return
    await apply(container, parseServers(await options.readHostServers()))
  }

  // Containers that start together share one reading, which takes a helper container.
  return (): Promise<void> => {
    running ??= update()
      .catch((error: unknown) => {
        if (signal.aborted) return
        log.warn(
          { error: describeError(error) },
          "could not give the router the host's name servers",
        )
      })
      .finally(() => {
        running = undefined
      })
    return running
  }
}

import { isIP } from 'node:net'
import { joinHostPort } from '../../lib/net.ts'
import { waitAtMost } from '../../lib/time.ts'

/** Finds seeds among the containers of the local Docker engine. */
export type SeedEngine = {
  /** The `ip:port` of the node in this container, or undefined if it is not a running node. */
  findContainerAddress(containerName: string): Promise<string | undefined>
  /**
   * The `ip:port` of running nodes of this cluster that are not members yet. Includes at least one
   * that was not returned before, if there is one.
   */
  neighbours(): Promise<string[]>
}

type SeedSources = {
  /** The hosts and ports in PEER. */
  peers: readonly { host: string; port: number }[]
  /** The `ip:port` of seeds in tokens and of former members, which may be long out of date. */
  remembered: readonly string[]
  engine: SeedEngine | undefined
  /** A DNS lookup. Rejects if the name does not exist. */
  lookup(host: string): Promise<string[]>
}

export type ResolvedSeeds = {
  /** The distinct `ip:port` of nodes that should be members, configured peers first. */
  addresses: string[]
  /** Addresses to try only while this node is alone. */
  remembered: string[]
  /** Names in PEER that neither the engine nor DNS can resolve at the moment. */
  unknown: string[]
}

/** A freshly started engine is slow, but one that hangs must not block joining. */
const ENGINE_TIMEOUT_MS = 5_000

/** Resolves all seeds again, because addresses change. An unresponsive engine contributes none. */
export const findSeeds = async (
  sources: SeedSources,
  engineTimeoutMs = ENGINE_TIMEOUT_MS,
): Promise<ResolvedSeeds> => {
  const { engine } = sources
  const askEngine = <T>(request: Promise<T>) =>
    waitAtMost(request, engineTimeoutMs).catch(() => undefined)
  const unknown: string[] = []
  const configured = await Promise.all(
    sources.peers.map(async ({ host, port }) => {
      if (isIP(host)) return [joinHostPort(host, port)]
      const onEngine = engine && (await askEngine(engine.findContainerAddress(host)))
      if (onEngine !== undefined) return [onEngine]
      const resolved = await sources.lookup(host).catch(() => [])
      if (resolved.length === 0) unknown.push(host)
      return resolved.map((address) => joinHostPort(address, port))
    }),
  )
  const neighbours = (engine && (await askEngine(engine.neighbours()))) ?? []
  return {
    addresses: [...new Set([...configured.flat(), ...neighbours])],
    remembered: [...sources.remembered],
    unknown,
  }
}

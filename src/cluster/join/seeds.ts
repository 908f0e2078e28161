import { isIP } from 'node:net'
import { joinHostPort } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'

/** What seeds need of the engine: names of containers and the other nodes of this cluster. */
export type SeedEngine = {
  /** `ip:port` of the node in the container of this name, undefined when it is none or not up. */
  addressOf(containerName: string): Promise<string | undefined>
  /**
   * `ip:port` of running nodes of this cluster on the engine that are no members yet: one that
   * was not known before at least, while there is one.
   */
  neighbours(): Promise<string[]>
}

export type SeedSources = {
  /** PEER: host and port as the user wrote them. */
  peers: readonly { host: string; port: number }[]
  /** `ip:port` from tokens and of members seen before; may be long out of date. */
  remembered: readonly string[]
  engine: SeedEngine | undefined
  /** DNS; rejects when there is no such name. */
  lookup(host: string): Promise<string[]>
}

export type ResolvedSeeds = {
  /** `ip:port` that should be members, without doubles; those the user asked for stand first. */
  addresses: string[]
  /** `ip:port` to try only while alone. */
  remembered: string[]
  /** PEER names that neither the engine nor DNS knows at the moment. */
  unknown: string[]
}

/** A new engine takes its time, and one that hangs must not keep anybody from joining. */
const ENGINE_MS = 5_000

/** Looks every seed up anew, since names move; an engine that does not answer only adds nothing. */
export const findSeeds = async (
  sources: SeedSources,
  engineMs = ENGINE_MS,
): Promise<ResolvedSeeds> => {
  const unknown: string[] = []
  const asked = await Promise.all(
    sources.peers.map(async ({ host, port }) => {
      if (isIP(host)) return [joinHostPort(host, port)]
      const onEngine = await within(engineMs, sources.engine?.addressOf(host))
      if (onEngine !== undefined) return [onEngine]
      const found = await sources.lookup(host).catch(() => [])
      if (found.length === 0) unknown.push(host)
      return found.map((address) => joinHostPort(address, port))
    }),
  )
  const neighbours = (await within(engineMs, sources.engine?.neighbours())) ?? []
  return {
    addresses: [...new Set([...asked.flat(), ...neighbours])],
    remembered: [...sources.remembered],
    unknown,
  }
}

/** What comes in time; undefined for a failure too. */
const within = async <T>(ms: number, answer: Promise<T> | undefined): Promise<T | undefined> => {
  const late = new AbortController()
  try {
    return await Promise.race([
      answer?.catch(() => undefined),
      pause(ms, late.signal).then(() => undefined),
    ])
  } finally {
    late.abort()
  }
}

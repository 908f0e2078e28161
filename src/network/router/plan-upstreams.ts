// Which servers the router asks for outside names. Docker's resolver in the router keeps the servers
// that the host had when the router started, and tries the second one too late. But it alone reaches
// the host's loopback and IPv6 addresses. Pure.
import { isAddress } from '../../lib/ip.ts'

export const DOCKER_RESOLVER = '127.0.0.11'
/** Docker ignores any further servers. */
const MAX_SERVERS = 3

export type UpstreamFacts = {
  /** The servers that a container would get now. */
  hostServers: readonly string[]
  /** Those of Docker's resolver in the router. */
  dockerServers: readonly string[]
  /**
   * Docker has listed `dockerServers`, as it does from version 26. It may then reach servers that a
   * container cannot. Otherwise they are the host's from some time after the router's start.
   */
  isListed: boolean
  /** Before version 24, Docker asks the next server after an NXDOMAIN that is not authoritative. */
  doubtsNxdomain: boolean
}

export type UpstreamPlan =
  /** For `forward-dns`. The answer of a `fallback` counts only if no `server` answers. */
  | { type: 'upstreams'; lines: string[] }
  /** Only a new start gives Docker's resolver the server that the router needs. */
  | { type: 'restart' }

export const planUpstreams = (facts: UpstreamFacts): UpstreamPlan => {
  if (needsRestart(facts)) return { type: 'restart' }
  const servers = [...new Set(chooseServers(facts))].slice(0, MAX_SERVERS)
  const hasFallback = !servers.includes(DOCKER_RESOLVER) && mayDockerReachMore(facts)
  const lines = [
    ...servers.map((server) => `server ${server}`),
    ...(hasFallback ? [`fallback ${DOCKER_RESOLVER}`] : []),
    ...(facts.doubtsNxdomain ? ['doubt-nxdomain'] : []),
  ]
  return { type: 'upstreams', lines }
}

const isLoopback = (server: string): boolean => /^(127\.|0\.0\.0\.0$|::1$)/.test(server)

const isDirect = (server: string): boolean => isAddress(server, 4) && !isLoopback(server)

/** A restart cuts connections, so a new IPv6 server is passed over if there is another. */
const needsRestart = ({ hostServers, dockerServers }: UpstreamFacts): boolean => {
  const [first] = hostServers
  if (first === undefined || first === dockerServers[0]) return false
  return isLoopback(first) || !hostServers.some(isDirect)
}

const chooseServers = ({ hostServers, dockerServers, isListed }: UpstreamFacts): string[] => {
  // The host may be between two configurations.
  if (hostServers.length === 0) return [DOCKER_RESOLVER]
  const isUnchanged = hostServers.join() === dockerServers.join()
  if (isUnchanged && (isListed || hostServers.some(isLoopback)))
    return [DOCKER_RESOLVER, ...hostServers.slice(1).filter(isDirect)]
  return hostServers.flatMap((server) => {
    if (isDirect(server)) return server
    return server === dockerServers[0] ? DOCKER_RESOLVER : []
  })
}

const mayDockerReachMore = ({ hostServers, dockerServers, isListed }: UpstreamFacts): boolean =>
  isListed || hostServers.some((server) => isLoopback(server) && dockerServers.includes(server))

/** The addresses among these words. An IPv6 address may have a zone. */
export const parseServers = (words: string): string[] =>
  words.split(/\s+/).filter((word) => isAddress(word.replace(/%[\w.-]+$/, '')))

/** From the comment in a container's resolv.conf: `# ExtServers: [host(127.0.0.53) 10.0.0.1]`. */
export const parseListedServers = (resolvConf: string): string[] | undefined => {
  const list = /^# ExtServers: \[(.*)\]$/m.exec(resolvConf)?.[1]
  return list === undefined ? undefined : parseServers(list.replace(/host\(|\)/g, ''))
}

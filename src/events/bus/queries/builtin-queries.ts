import type { NodeInfo, Ports } from '../../../cluster/catalog/catalog.ts'
import { encodePortChunk, parseChunkRequest } from '../../../cluster/catalog/port-chunks.ts'
import { sortedPortKeys } from '../../../cluster/catalog/ports.ts'
import { tryParseJson } from '../../../lib/json-schemas.ts'
import { maxAnswerBytes } from '../limits.ts'

/** The data for the two queries of 2015 that every node answers itself: `where` and `ports`. */
export type LocalNodeInfo = NodeInfo & { rpc_port: number }

/** The role that a built-in query asks for. Other roles do not answer, and need not be queried. */
export const queriedRole = (name: string, payload: string): string | undefined => {
  if (!isBuiltinQuery(name)) return undefined
  const { role } = parsePayload(payload)
  return typeof role === 'string' && role !== '' ? role : undefined
}

export const isBuiltinQuery = (name: string): boolean => name === 'where' || name === 'ports'

/** Whether this is a node's internal request for ports that did not fit into the tags. */
export const isPortChunkQuery = (name: string, payload: string): boolean =>
  name === 'ports' && parseChunkRequest(parsePayload(payload)) !== undefined

/**
 * Answers `where` and `ports` with the payload `{"role": r}`, or with none for every role. Undefined
 * if the query is not for this node. `where` keeps the fields `ip advertise rpc bind` of 2015, and
 * `ports` keeps `ip ports`; both add the node's info as far as it fits. Nodes also use `ports` to
 * fetch long port lists in chunks; see `catalog/port-chunks.ts`.
 */
export const answerBuiltinQuery = (
  name: string,
  payload: string,
  node: LocalNodeInfo,
): string | undefined => {
  if (!isBuiltinQuery(name)) return undefined
  const request = parsePayload(payload)
  const chunk = name === 'ports' ? parseChunkRequest(request) : undefined
  if (chunk) return encodePortChunk(chunk, node.ports)
  if (request.role !== node.role && payload.trim() !== '') return undefined
  const { rpc_port, ...info } = node
  const legacyFields =
    name === 'where'
      ? {
          ip: node.serf_ip,
          advertise: `${node.serf_ip}:${node.serf_port}`,
          rpc: `127.0.0.1:${rpc_port}`,
          bind: `0.0.0.0:${node.serf_port}`,
        }
      : { ip: node.service_ip, ports: node.ports }
  const full = JSON.stringify({ ...info, ...legacyFields })
  if (Buffer.byteLength(full) <= maxAnswerBytes(node.id)) return full
  const { ports, ...infoWithoutPorts } = info
  return name === 'ports'
    ? truncatedPortsAnswer(node)
    : JSON.stringify({ ...infoWithoutPorts, ...legacyFields })
}

/** A `ports` answer with as many ports as fit. `more_ports` counts the rest. */
const truncatedPortsAnswer = ({ id, service_ip, ports }: LocalNodeInfo): string => {
  const keys = sortedPortKeys(ports)
  const fitted: Record<string, Ports[string]> = {}
  const render = (count: number): string => {
    const more_ports = keys.length - count
    return JSON.stringify({ ip: service_ip, ports: fitted, id, ...(more_ports && { more_ports }) })
  }
  let answer = render(0)
  for (const [i, key] of keys.entries()) {
    fitted[key] = ports[key] ?? []
    const next = render(i + 1)
    if (Buffer.byteLength(next) > maxAnswerBytes(id)) break
    answer = next
  }
  return answer
}

const parsePayload = (payload: string): { role?: unknown } => tryParseJson(payload) ?? {}

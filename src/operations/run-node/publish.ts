import type { PortBinding } from '../../drivers/docker/container-types.ts'
import { CommandError } from '../../lib/command-error.ts'

/** A container port and its host binding, such as `80/tcp` and `{ HostPort: '8080' }`. */
export type PortPublication = { port: string; binding: PortBinding }

const PUBLISH_SYNTAX =
  /^(?:(?:(?<ip>\[[0-9a-fA-F:.]+\]|\d+\.\d+\.\d+\.\d+):)?(?<host>[\d-]*):)?(?<container>[\d-]+)(?:\/(?<protocol>tcp|udp))?$/

/**
 * Parses one `-p` value: `80`, `8080:80`, `127.0.0.1:8080:80/udp` or `8000-8009:80-89`.
 * Throws CommandError `usage`.
 */
export const parsePublish = (text: string): PortPublication[] => {
  const groups = PUBLISH_SYNTAX.exec(text)?.groups
  if (!groups) throw invalidPublish(text, 'expected [IP:][HOST-PORT:]PORT[/udp]')
  const containerPorts = parseRange(text, groups['container'] ?? '')
  const hostPorts = groups['host'] ? parseRange(text, groups['host'], 0) : undefined
  if (hostPorts && hostPorts.length !== containerPorts.length)
    throw invalidPublish(text, 'the two ranges differ in length')
  const ip = groups['ip']?.replace(/^\[|\]$/g, '')
  return containerPorts.map((port, index) => ({
    port: `${port}/${groups['protocol'] ?? 'tcp'}`,
    // To Docker, host port 0 means any free port.
    binding: {
      ...(ip && { HostIp: ip }),
      HostPort: hostPorts?.[index] ? String(hostPorts[index]) : '',
    },
  }))
}

const parseRange = (text: string, ports: string, min = 1): number[] => {
  const [from = '', to = from, ...rest] = ports.split('-')
  const [first, last] = [Number(from || Number.NaN), Number(to || Number.NaN)]
  const isValid = (port: number) => Number.isInteger(port) && port >= min && port <= 65_535
  if (!isValid(first) || !isValid(last) || last < first || rest.length > 0) {
    throw invalidPublish(text, `${ports} is not a port from 1 to 65535`)
  }
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}

const invalidPublish = (text: string, reason: string): CommandError =>
  new CommandError('usage', `--publish ${text}: ${reason}`)

/** Formats a publication as a `-p` value. */
export const formatPublish = ({ port, binding }: PortPublication): string => {
  const { HostIp: ip, HostPort: host } = binding
  const address = ip ? `${ip.includes(':') ? `[${ip}]` : ip}:` : ''
  return `${address}${host || address ? `${host}:` : ''}${port.replace(/\/tcp$/, '')}`
}
